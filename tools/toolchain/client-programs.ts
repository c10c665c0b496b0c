/** Builds the programs in examples/clients/ with their libraries, so that a test can run them without internet access. */
import * as fs from "fs";
import * as path from "path";

import { hashOfFiles } from "../support/hash";
import { cacheDirectory, CHECKOUT } from "../support/paths";
import { must } from "../support/run";
import { fill } from "./build";

const EXAMPLES = "examples/clients";
const PROGRAMS = ["orders.sh", "orders.go", "orders.cjs", "Orders.java", "orders.py"];
/** The mount path of the client Secret. The lookbehind skips import paths such as go.etcd.io/etcd/client. */
const MOUNTED = /(?<![\w.])\/etcd\//g;

const LIBRARIES = { go: "go.etcd.io/etcd/client/v3@v3.6.16", js: "etcd3@1.1.2", python: "requests==2.32.5" };
const JAVA = { group: "io.etcd", artifact: "jetcd-core", version: "0.8.7" };

/** The command that runs each language's program, from the directory that {@link clientPrograms} returns. */
export const COMMANDS: Record<string, string[]> = {
    sh: ["sh", "-eu", "orders.sh"],
    go: ["./orders"],
    js: ["node", "orders.cjs"],
    java: ["java", "-cp", "java/*", "Orders.java"],
    python: ["env", "PYTHONPATH=python", "python3", "orders.py"],
};

/**
 * Returns a cached directory with the built programs. They read the client Secret from its `etcd` subdirectory, which the caller fills.
 * Throws with the package manager's output if a library cannot be installed.
 */
export async function clientPrograms(): Promise<string> {
    const sources = [path.relative(CHECKOUT, __filename), ...PROGRAMS.map((name) => `${EXAMPLES}/${name}`)];
    const folder = cacheDirectory("tools", `client-programs-${hashOfFiles(CHECKOUT, sources).slice(0, 12)}`);
    if (!fs.existsSync(folder)) {
        await fill(folder, `fetching the libraries of ${EXAMPLES}`, (work) => build(work, `${folder}/etcd/`));
    }
    return folder;
}

async function build(work: string, secretPath: string): Promise<void> {
    const write = (name: string, content: string) => fs.writeFileSync(path.join(work, name), content);
    for (const name of PROGRAMS) {
        write(name, fs.readFileSync(path.join(CHECKOUT, EXAMPLES, name), "utf8").replace(MOUNTED, secretPath));
    }
    const run = (...argv: string[]) => must(argv, { cwd: work });
    await run("npm", "install", "--no-audit", "--no-fund", "--silent", "--prefix", ".", LIBRARIES.js);
    await run("python3", "-m", "pip", "install", "--quiet", "--target", "python", LIBRARIES.python);
    await run("go", "mod", "init", "orders");
    await run("go", "get", LIBRARIES.go);
    await run("go", "build", "-o", "orders", "orders.go");
    write("pom.xml", pom());
    await run("mvn", "--batch-mode", "--quiet", "dependency:copy-dependencies", "-DoutputDirectory=java");
}

function pom(): string {
    const { group, artifact, version } = JAVA;
    return `<project xmlns="http://maven.apache.org/POM/4.0.0">
    <modelVersion>4.0.0</modelVersion>
    <groupId>local</groupId><artifactId>orders</artifactId><version>1</version>
    <dependencies>
        <dependency><groupId>${group}</groupId><artifactId>${artifact}</artifactId><version>${version}</version></dependency>
    </dependencies>
</project>
`;
}
