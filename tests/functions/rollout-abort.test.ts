// The rollout's main loop: when it finishes, when it gives up, and its termination message.
import assert from "node:assert/strict";

import { Shell } from "../support/shell/functions";

const ROLLOUT = ["rollout/rollout"];

describe("the rollout's main loop", () => {
    /** `step` is the body of a step, and $n its number. One second passes between steps. */
    const runMain = (step: string, seconds = 10) => {
        const shell = new Shell(ROLLOUT).has("secrets/root-password/password");
        const { status, said } = shell.run(
            `TERMINATION_LOG=$STATE_DIR/verdict NO_PROGRESS_SECONDS=${seconds}
            now_is=1000 n=0
            clock_read() { NOW=$now_is; }
            sleep() { now_is=$((now_is + $1)); }
            step() {
                n=$((n + 1))
                echo "$n" >"$STATE_DIR/steps"
                if [ "$n" -gt 100 ]; then exit 9; fi
                REVISION=new
                ${step}
            }
            main`,
        );
        return { status, said, steps: Number(shell.file("state/steps")), verdict: shell.file("state/verdict") ?? "" };
    };
    const pods = (line: string) => `echo "${line}" >"$STATE_DIR/pods"`;

    it("exits when a step succeeds, with the last status as its termination message", () => {
        const { status, steps, verdict } = runMain('log_status "step $n"; [ "$n" -eq 3 ]');
        assert.deepEqual([status, steps, verdict], [0, 3, "step 3"]);
    });

    it("gives up without progress, and reports the wait and how far it got", () => {
        const waits = `STS_REPLICAS=2; printf '0 u0 new True\\n1 u1 old True\\n' >"$STATE_DIR/pods"; log_status waiting: it rains.; false`;
        const { status, steps, verdict, said } = runMain(waits);
        assert.deepEqual([status, steps], [1, 11]);
        assert.match(verdict, /^gave up after 10 s without progress: waiting: it rains\. No further member/);
        assert.match(verdict, /: 1 of 2 still run the previous revision\. .* run pulumi up again\.$/);
        assert.ok(said.includes(verdict), said);
    });

    it("names the removed logins once when it gives up, even if its status names them too", () => {
        const read = `echo 'logins hash leaked' >"$STATE_DIR/cluster-state"; cluster_state_read`;
        for (const status of ["waiting", "waiting.$(logins_warning)"]) {
            const { verdict } = runMain(`${read}; log_status "${status}"; false`);
            assert.equal(
                verdict.match(/\w\. These removed logins are still valid, [^.]*: leaked\./g)?.length,
                1,
                verdict,
            );
        }
    });

    it("fails before its first step if the password is missing or empty, and lists the Secret's keys", () => {
        for (const [code, keys] of [
            ["", "other password"],
            [': >"$PASSWORD_FILE"', "other password root"],
        ]) {
            const shell = new Shell(ROLLOUT)
                .with({ PASSWORD_KEY: "root" })
                .has("secrets/root-password/password")
                .has("secrets/root-password/other");
            const { status, out } = shell.run(`${code}\nstep() { echo step; }\nmain`);
            assert.deepEqual([status, out], [1, []]);
            assert.match(
                shell.file("state/verdict")!,
                new RegExp(`no password in the key 'root'\\. Its keys are: ${keys}\\. .* again\\.$`),
            );
        }
    });

    it("lists no other files as the Secret's keys when the Secret is not mounted", () => {
        const shell = new Shell(ROLLOUT).with({ PASSWORD_KEY: "root" });
        assert.equal(shell.run("abort_if_no_password").status, 1);
        assert.match(shell.file("state/verdict")!, /Its keys are: \. No member was restarted/);
    });

    it("counts no outdated members when it gives up after all of them were updated", () => {
        const { verdict } = runMain(`STS_REPLICAS=1; ${pods("0 u0 new False")}; false`);
        assert.match(verdict, /No further member was restarted\. Check/);
    });

    it("gives up when it never sees a pod", () => {
        assert.deepEqual(runMain("false").steps, 11);
    });

    it("does not give up because many permissions took long to apply", () => {
        const applied = 'now_is=$((now_is + 700)); echo "logins hash a-1" >"$STATE_DIR/cluster-state.$$"';
        const { status, steps } = runMain(`if [ "$n" -eq 2 ]; then ${applied}; fi; [ "$n" -eq 4 ]`);
        assert.deepEqual([status, steps], [0, 4]);
    });

    it("resets its timeout on progress and on nothing else", () => {
        const progressing = runMain(`${pods("0 u$((n / 9)) new True yes")}\n[ "$n" -eq 60 ]`);
        assert.deepEqual([progressing.status, progressing.steps], [0, 60]);
        const scaled = runMain('STS_REPLICAS=$((n / 9))\n[ "$n" -eq 60 ]');
        assert.deepEqual([scaled.status, scaled.steps], [0, 60]);
        // The last new pod appears in step 20.
        const stuck = runMain(`if [ "$n" -le 20 ]; then ${pods("0 u$n new True yes")}; fi\nfalse`);
        assert.deepEqual([stuck.status, stuck.steps], [1, 30]);
        for (const line of [
            "0 u$n old True yes",
            "0 u$n new False no",
            "0 u1 new $([ $((n % 2)) = 0 ] && echo True || echo False) yes",
        ]) {
            const flaps = runMain(`${pods(line)}\nfalse`);
            assert.equal(flaps.status, 1);
            assert.ok(flaps.steps <= 12, `${flaps.steps} steps of ${line}`);
        }
    });
});
