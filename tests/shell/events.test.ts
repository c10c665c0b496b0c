// Events of a Job: when none is written, and what becomes of one that the API server refuses.
import assert from "assert";

import { Shell } from "../support/shell/functions";

describe("an event of a Job", () => {
    const job = (env: Record<string, string> = {}) =>
        new Shell(["job/event"]).with({ JOB_NAME: "job", JOB_UID: "uid", ...env });
    /** Prints the verb of each call, and refuses to create for the reason in $why. */
    const KUBE = `exec 3>&1; why=''
        kube() { echo "$1" >&3; KUBE_ERROR=$why; [ "$1" != create ] || [ -z "$why" ]; }`;
    const quietly = (...out: string[]) => ({ status: 0, out, said: "" });

    it("is not written without both the name and the UID of the Job", () => {
        for (const name of ["JOB_NAME", "JOB_UID"]) {
            assert.deepEqual(job({ [name]: "" }).run(`${KUBE}; event_emit Normal Progress x`), quietly(), name);
        }
    });

    it("is not emptied when there is no status", () => {
        assert.deepEqual(job().run(`${KUBE}; event_emit Normal Progress x; event_report_status`), quietly("create"));
    });

    it("tells a wait unless it is known when that was told, and logs nothing", () => {
        for (const shell of [job(), job().has("state/reported", "? waiting: no pod")]) {
            shell.has("state/status", "waiting: no pod");
            assert.deepEqual(shell.run(`${KUBE}; QUIET_SECONDS=0; event_report_status`), quietly("create"));
        }
    });

    it("takes the place of one that is said to exist already", () => {
        assert.deepEqual(
            job().run(`${KUBE}; why='events "x" already exists'; event_emit Normal Progress x`),
            quietly("create", "replace"),
        );
    });

    it("is tried until it is taken, and each reason why not is logged once", () => {
        const { status, out, said } = job().run(
            `${KUBE}; for why in forbidden forbidden away '' ''; do event_emit_once Normal Progress x; done`,
        );
        assert.deepEqual([status, out], [0, ["create", "create", "create", "create"]]);
        assert.equal(
            said.replaceAll(/^\S+ set-0: /gm, ""),
            "no event was written: forbidden\nno event was written: away\n",
        );
    });
});
