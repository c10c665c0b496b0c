// Puts a kubectl and a pulumi in front of the real ones, so that `etcd-cluster` meets a fault at an exact call.
import * as fs from "fs";
import * as path from "path";

import type { EtcdStack } from "./stack";

const newDirectory = () => fs.mkdtempSync(path.join(process.env.TEST_WORK!, "kubectl-"));

/** `cases` are arms of a shell `case` over the program's name and arguments. */
function wrapped(stack: EtcdStack, cases: string, directory = newDirectory()): EtcdStack {
    for (const program of ["kubectl", "pulumi"]) {
        const script = `#!/bin/sh\nPATH=\${PATH#*${directory}:}\nset -- ${program} "$@"\ncase " $* " in\n${cases}\nesac\nexec "$@"\n`;
        fs.writeFileSync(path.join(directory, program), script, { mode: 0o755 });
    }
    return stack.withEnvironment({ PATH: `${directory}:${process.env.PATH}` });
}

/** As in an outage of the API server's tunnel to the nodes. It ends after `seconds`, because a command may wait for that. */
export function withoutExec(stack: EtcdStack, pod = "", seconds = 86_400): EtcdStack {
    const lasts = `[ "$(date +%s)" -lt ${Math.round(Date.now() / 1000) + seconds} ]`;
    return wrapped(
        stack,
        `*" exec "*"${pod}"*) ${lasts} && echo 'error dialing backend: No agent available' >&2 && exit 1 ;;`,
    );
}

/** Fails every call that matches the shell pattern. */
export const failingAt = (stack: EtcdStack, pattern: string): EtcdStack => wrapped(stack, `${pattern}) exit 1 ;;`);

/** Kills the command right after the first call that matches the shell pattern. */
export const killedAfter = (stack: EtcdStack, pattern: string): EtcdStack =>
    wrapped(stack, `${pattern}) "$@"; kill -KILL $PPID; exit ;;`);

/** Calls that change something. An exec with input uploads a file, and a port-forward may carry writes. */
const CHANGES =
    "create,replace,patch,delete,scale,member remove,unprotect,destroy,compact,defrag,disarm,exec --stdin,port-forward,up,config set,config set-all,config rm,config rm-all"
        .split(",")
        .map((words) => `*" ${words} "*`)
        .join("|");

/** Runs the real program, and passes on its signals: INT when the command dies during another call, TERM to end a port-forward. */
const CALL = `exec 3<&0; "$@" <&3 & trap 'kill -INT $!; wait; exit 130' INT; trap 'kill $!' TERM; wait $!`;

/** Kills the command right after its nth changing call, if it makes that many. */
export function killedAfterChange(stack: EtcdStack, n: number): { stack: EtcdStack; hasKilled(): boolean } {
    const directory = newDirectory();
    const calls = path.join(directory, "calls");
    fs.writeFileSync(calls, "");
    const count = `echo >>${calls}; [ "$(wc -l <${calls})" -lt ${n} ] || kill -KILL $PPID`;
    return {
        stack: wrapped(stack, `${CHANGES}) ${CALL}; code=$?; ${count}; exit $code ;;`, directory),
        hasKilled: () => fs.statSync(calls).size >= n,
    };
}
