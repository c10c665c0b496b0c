/** `connect`: forwards a local port to a member, and provides the variables that etcdctl reads. */
import { spawn, type ChildProcess } from "child_process";
import * as fs from "fs";
import * as os from "os";
import * as path from "path";

import { CLIENT_PORT } from "../../components/etcd-cluster/names";
import type { Cluster } from "../cluster/cluster";
import { statusOf, succeeding } from "../cluster/kubectl";
import { readView, variableOf } from "../cluster/view";
import { EXIT } from "../support/errors";
import { print, quoted, say, type OutputOptions } from "../support/output";
import { bestMember } from "./etcdctl";

const READ_LOGIN = `. /scripts/lib/env.sh
printf '%s\\n%s\\n' "$SCHEME" "$(cat "$PASSWORD_FILE")"
[ -z "$TLS_DIR" ] || cat "$TLS_CA"`;

const SIGNALS = ["SIGINT", "SIGTERM", "SIGHUP"] as const;

export async function connect(
    cluster: Cluster,
    options: OutputOptions & { port?: number },
    program: string[],
): Promise<number> {
    const view = await readView(cluster, true);
    const { name } = bestMember(view);
    const login = await succeeding(cluster.shell(name, READ_LOGIN), `read the login in ${name}`);
    const [scheme, password, ...ca] = login.split("\n");
    if (variableOf(view, "ETCD_CLIENT_CERT_AUTH") === "true") {
        say("This cluster requires a client certificate: set ETCDCTL_CERT and ETCDCTL_KEY too.");
    }
    const directory = fs.mkdtempSync(path.join(os.tmpdir(), "etcd-cluster-"));
    const ports = `${options.port ?? ""}:${CLIENT_PORT}`;
    const forward = cluster.kubectl.start(
        ["port-forward", "--address=127.0.0.1", `pod/${name}`, ports],
        ["ignore", "pipe", "inherit"],
    );
    const ended = statusOf(forward);
    let client: ChildProcess | undefined;
    const stop = (signal: NodeJS.Signals) => (client ?? forward).kill(signal);
    SIGNALS.forEach((signal) => process.on(signal, stop));
    try {
        const caFile = path.join(directory, "ca.crt");
        fs.writeFileSync(caFile, ca.join("\n"));
        const variables = {
            ETCDCTL_ENDPOINTS: `${scheme}://127.0.0.1:${await portOf(forward, ended)}`,
            ETCDCTL_USER: "root",
            ETCDCTL_PASSWORD: password!,
            ...(scheme === "https" && { ETCDCTL_CACERT: caFile }),
        };
        if (program.length > 0) {
            client = spawn(program[0]!, program.slice(1), { stdio: "inherit", env: { ...process.env, ...variables } });
            return await statusOf(client);
        }
        // In a file, the password stays out of the terminal and of CI logs.
        const file = path.join(directory, "env");
        const lines = Object.entries(variables).map(([key, value]) => `export ${key}=${quoted(value)}\n`);
        fs.writeFileSync(file, lines.join(""), { mode: 0o600 });
        say(
            `${variables.ETCDCTL_ENDPOINTS} leads to ${name} until you press Ctrl-C. To log in as root in another shell:`,
        );
        print(options, { endpoint: variables.ETCDCTL_ENDPOINTS, variables: file }, `. ${quoted(file)}`);
        await ended;
        return forward.killed ? EXIT.ok : EXIT.failed;
    } finally {
        forward.kill();
        fs.rmSync(directory, { recursive: true, force: true });
    }
}

function portOf(forward: ChildProcess, ended: Promise<number>): Promise<string> {
    return new Promise((resolve, reject) => {
        forward.stdout!.on("data", (data: Buffer) => {
            const port = /Forwarding from 127\.0\.0\.1:(\d+)/.exec(String(data))?.[1];
            if (port) {
                resolve(port);
            }
        });
        ended.then(() => reject(new Error("kubectl could not forward the port")), reject);
    });
}
