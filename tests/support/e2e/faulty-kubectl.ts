// Puts a kubectl in front of the real one, so that `etcd-cluster` meets a fault at an exact call.
import * as fs from "fs";
import * as path from "path";

import type { EtcdStack } from "./stack";

/** `cases` are arms of a shell `case` over kubectl's arguments. */
function withKubectl(stack: EtcdStack, cases: string): EtcdStack {
    const directory = fs.mkdtempSync(path.join(process.env.TEST_WORK!, "kubectl-"));
    const script = `#!/bin/sh\nPATH=\${PATH#*${directory}:}\ncase " $* " in\n${cases}\nesac\nexec kubectl "$@"\n`;
    fs.writeFileSync(path.join(directory, "kubectl"), script, { mode: 0o755 });
    return stack.withEnvironment({ PATH: `${directory}:${process.env.PATH}` });
}

/** As in an outage of the API server's tunnel to the nodes. */
export const withoutExec = (stack: EtcdStack): EtcdStack =>
    withKubectl(stack, `*" exec "*) echo 'error dialing backend: No agent available' >&2; exit 1 ;;`);

/** Kills the command right after the first call that matches the shell pattern. */
export const killedAfter = (stack: EtcdStack, pattern: string): EtcdStack =>
    withKubectl(stack, `${pattern}) kubectl "$@"; kill -KILL $PPID; exit ;;`);
