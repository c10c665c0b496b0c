// Events of a Job: when none is written, and what happens when the API server rejects one.
import assert from "node:assert/strict";

import { Shell } from "../support/shell/functions";

describe("a Job's event", () => {
    const job = (env: Record<string, string> = {}) =>
        new Shell(["job/json", "job/event"]).with({ JOB_NAME: "job", JOB_UID: "uid", ...env });
    /** Prints the verb of each call. `create` fails with the error in $why, if there is one. */
    const KUBE = `exec 3>&1; why=''
        kube() { echo "$1" >&3; KUBE_ERROR=$why; [ "$1" != create ] || [ -z "$why" ]; }`;
    const quietly = (...out: string[]) => ({ status: 0, out, said: "" });

    it("is not written without both the name and the UID of the Job", () => {
        for (const name of ["JOB_NAME", "JOB_UID"]) {
            assert.deepEqual(job({ [name]: "" }).run(`${KUBE}; event_emit Normal Progress x`), quietly(), name);
        }
    });

    it("is not overwritten by an empty status", () => {
        assert.deepEqual(job().run(`${KUBE}; event_emit Normal Progress x; event_report_status`), quietly("create"));
    });

    it("reports a wait, without logging, when the time of the last report is unknown", () => {
        for (const shell of [job(), job().has("state/reported", "? waiting: no pod")]) {
            shell.has("state/status", "waiting: no pod");
            assert.deepEqual(shell.run(`${KUBE}; QUIET_SECONDS=0; event_report_status`), quietly("create"));
        }
    });

    it("replaces an event that already exists", () => {
        assert.deepEqual(
            job().run(`${KUBE}; why='events "x" already exists'; event_emit Normal Progress x`),
            quietly("create", "replace"),
        );
    });

    it("is retried until it is accepted, and each distinct error is logged once", () => {
        const { status, out, said } = job().run(
            `${KUBE}; for why in forbidden forbidden away '' ''; do event_emit_once Normal Progress x; done`,
        );
        assert.deepEqual([status, out], [0, ["create", "create", "create", "create"]]);
        assert.equal(
            said.replaceAll(/^\S+ set-0: /gm, ""),
            "cannot write event: forbidden\ncannot write event: away\n",
        );
    });
});
