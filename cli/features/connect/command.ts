/** `connect`: forwards a local port to a member, and provides the variables that etcdctl reads. */
import { spawn, type ChildProcess } from "child_process";
import * as fs from "fs";
import * as os from "os";
import * as path from "path";

import { InvalidArgumentError, type Command } from "commander";

import { coversHost, parseCertificates } from "../../../components/etcd-cluster/for-cli";
import { execArguments, type Cluster } from "../../cluster/cluster";
import { Forward } from "../../cluster/forward";
import { waitForExit, succeeding } from "../../cluster/kubectl";
import { readViewOfAnyVersion, memberVariable } from "../../cluster/view";
import { add } from "../../command-line";
import { STOP_SIGNALS } from "../../support/signals";
import { EXIT } from "../../terminal/errors";
import { print, quoted, log, type OutputOptions } from "../../terminal/output";
import { bestMember } from "../etcdctl/command";

const READ_LOGIN = `. /scripts/lib/env.sh
printf '%s\\n%s\\n' "$SCHEME" "$(cat "$PASSWORD_FILE")"
[ -n "$TLS_DIR" ] || exit 0
sed -n '/BEGIN CERTIFICATE/,/END CERTIFICATE/p' "$TLS_DIR/tls.crt" | base64 | tr -d '\\n'
echo
cat "$TLS_CA"`;

const LOOPBACK = "127.0.0.1";

export function addConnect(program: Command): void {
    add(
        program,
        "connect",
        "Forwards a local port, and provides the ETCDCTL variables for a local client. It logs in as root.",
        ["connect --port 12379", "connect -- etcdctl get greeting"],
        connect,
    )
        .argument("[program...]", "a program to run with the variables, after --")
        .option("--port <number>", "the local port, instead of any free one", port);
}

function port(text: string): number {
    if (!/^\d+$/.test(text.trim()) || Number(text) < 1 || Number(text) > 65_535) {
        throw new InvalidArgumentError("Use a number from 1 to 65535.");
    }
    return Number(text);
}

/** A name of this machine that the members' certificate covers. Without one it only warns, because a client may verify another name. */
function chooseHost(cluster: Cluster, pem: string): string {
    const [certificate] = parseCertificates(pem);
    if (!certificate || certificate.checkIP(LOOPBACK)) {
        return LOOPBACK;
    }
    if (coversHost(certificate, "localhost")) {
        return "localhost";
    }
    log(
        `warning: the members' certificate covers neither ${LOOPBACK} nor localhost, so a local client will reject it. Add the name localhost to the certificate, or use: ${cluster.command("etcdctl -- ARGUMENTS")}`,
    );
    return LOOPBACK;
}

async function connect(
    cluster: Cluster,
    options: OutputOptions & { port?: number },
    program: string[],
): Promise<number> {
    const view = await readViewOfAnyVersion(cluster, true);
    const { name } = bestMember(view);
    const login = await succeeding(
        cluster.kubectl.run(execArguments(name, ["-c", READ_LOGIN])),
        `read the login in ${name}`,
    );
    const [scheme, password, certificate, ...ca] = login.split("\n");
    const host = scheme === "https" ? chooseHost(cluster, atob(certificate!)) : LOOPBACK;
    if (memberVariable(view, "ETCD_CLIENT_CERT_AUTH") === "true") {
        log("This cluster requires a client certificate: set ETCDCTL_CERT and ETCDCTL_KEY too.");
    }
    const directory = fs.mkdtempSync(path.join(os.tmpdir(), "etcd-cluster-"));
    const forward = new Forward(cluster, async () => bestMember(await readViewOfAnyVersion(cluster, true)).name);
    let client: ChildProcess | undefined;
    const stop = (signal: NodeJS.Signals) => {
        if (client) {
            client.kill(signal);
        } else {
            forward.stop();
        }
    };
    STOP_SIGNALS.forEach((signal) => process.on(signal, stop));
    try {
        const caFile = path.join(directory, "ca.crt");
        fs.writeFileSync(caFile, ca.join("\n"));
        const variables = {
            ETCDCTL_ENDPOINTS: `${scheme}://${host}:${await forward.start(name, options.port)}`,
            ETCDCTL_USER: "root",
            ETCDCTL_PASSWORD: password!,
            ...(scheme === "https" && { ETCDCTL_CACERT: caFile }),
        };
        if (program.length > 0) {
            client = spawn(program[0]!, program.slice(1), { stdio: "inherit", env: { ...process.env, ...variables } });
            return await waitForExit(client);
        }
        // In a file, the password stays out of the terminal and of CI logs.
        const file = path.join(directory, "env");
        const lines = Object.entries(variables).map(([key, value]) => `export ${key}=${quoted(value)}\n`);
        fs.writeFileSync(file, lines.join(""), { mode: 0o600 });
        log(
            `${variables.ETCDCTL_ENDPOINTS} leads to a member until you press Ctrl-C. To log in as root in another shell:`,
        );
        print(options, { endpoint: variables.ETCDCTL_ENDPOINTS, variables: file }, `. ${quoted(file)}`);
        await forward.stopped;
        return EXIT.ok;
    } finally {
        forward.stop();
        fs.rmSync(directory, { recursive: true, force: true });
    }
}
