/** Patroni from PyPI and PostgreSQL from Debian's package. Few tests use them, so they are installed on demand. */
import * as fs from "fs";
import * as path from "path";

import { cacheDirectory } from "../support/paths";
import { must } from "../support/run";
import { fill } from "./build";
import { find, install } from "./packages";

const PATRONI = "4.1.6";
/** Debian installs each major version of PostgreSQL in a subdirectory, outside PATH. */
const POSTGRESQL_VERSIONS = "/usr/lib/postgresql";
const NO_MAIN_CLUSTER = "/etc/postgresql-common/createcluster.d/pulumi-etcd.conf";

/** Returns the environment variables with which `patroni`, `patronictl`, `postgres` and `psql` run. */
export async function patroniEnvironment(): Promise<{ PATH: string; PYTHONPATH: string }> {
    const directory = cacheDirectory("tools", `patroni-${PATRONI}`);
    if (!fs.existsSync(directory)) {
        const requirement = `patroni[etcd3,psycopg2-binary]==${PATRONI}`;
        await fill(directory, `fetching Patroni ${PATRONI}`, (work) =>
            must(["python3", "-m", "pip", "install", "--quiet", "--target", work, requirement]),
        );
    }
    if (!findPostgresql()) {
        await installPostgresql();
    }
    return { PATH: [path.join(directory, "bin"), findPostgresql(), process.env.PATH].join(":"), PYTHONPATH: directory };
}

/** The directory with the newest PostgreSQL server, or undefined. */
function findPostgresql(): string | undefined {
    const versions = fs.existsSync(POSTGRESQL_VERSIONS) ? fs.readdirSync(POSTGRESQL_VERSIONS) : [];
    const newestFirst = versions.sort((a, b) => Number(b) - Number(a));
    const directories = newestFirst.map((version) => path.join(POSTGRESQL_VERSIONS, version, "bin"));
    const server = find("postgres", [...directories, process.env.PATH].join(":"));
    return server && path.dirname(server);
}

/** By default, Debian's package creates a database cluster and runs it as a service. */
async function installPostgresql(): Promise<void> {
    if (!find("apt-get") || process.getuid?.() !== 0) {
        throw new Error("PostgreSQL is missing. Install it with your package manager (Debian name: postgresql).");
    }
    fs.mkdirSync(path.dirname(NO_MAIN_CLUSTER), { recursive: true });
    fs.writeFileSync(NO_MAIN_CLUSTER, "create_main_cluster = false\n");
    try {
        await install(["postgresql"]);
    } finally {
        fs.rmSync(NO_MAIN_CLUSTER);
    }
}
