// PVC expansion: which PVCs are patched, when the expansion is complete, and what is reported meanwhile.
import assert from "node:assert/strict";

import { Shell } from "../support/shell/functions";

/** `claims`: kubectl's output, one PVC per line. `refuses`: text of the call that the API server rejects. */
function expand(claims: string[], { desired = "5Gi", refuses = "nothing", code = "" } = {}) {
    const shell = new Shell(["rollout/rollout"]).has("state/rows", claims.join("\n"));
    const { out } = shell.run(
        `STS_SIZE=${desired}
        kube() {
            case "$*" in
                *"${refuses}"*) KUBE_ERROR='persistentvolumeclaims "x" is forbidden: only dynamically provisioned pvc can be resized'; return 1 ;;
                get*) cat "$STATE_DIR/rows" ;;
                *) echo "$3 $5 \${7#*requests}" >>"$STATE_DIR/patches" ;;
            esac
        }
        ${code}
        if pvc_expand 0 1; then echo large; else echo "$EXPANSION_STATUS"; fi`,
    );
    return { said: out.join(), patches: shell.file("state/patches")?.split("\n") ?? [] };
}

describe("PVC expansion", () => {
    it("does nothing if the StatefulSet has no size annotation", () => {
        assert.deepEqual(expand([], { desired: "''", code: "kube() { exit 3; }" }), { said: "large", patches: [] });
    });

    it("patches the PVCs after a dry run for all of them", () => {
        const { said, patches } = expand(["set-0 1Gi 1Gi <none>", "set-1 1Gi 1Gi <none>"]);
        assert.equal(said, "the volume of set-0 is being expanded to 5Gi");
        const size = '":{"storage":"5Gi"}}}}';
        assert.deepEqual(patches, [
            ...["set-0", "set-1"].map((claim) => `${claim} --dry-run=server ${size}`),
            ...["set-0", "set-1"].map((claim) => `${claim} --dry-run=none ${size}`),
        ]);
    });

    it("waits for the capacity, and reports the reason that Kubernetes gives", () => {
        const waits = expand(["set-0 5Gi 5Gi <none>", "set-1 5Gi 1Gi Waiting for user to (re-)start a pod"]);
        assert.equal(waits.said, "the volume of set-1 is being expanded to 5Gi: Waiting for user to (re-)start a pod");
        assert.deepEqual(waits.patches, []);
        assert.equal(expand(["set-0 5Gi 5Gi <none>", "set-1 5Gi 6Gi <none>"]).said, "large");
        assert.equal(expand(["set-0 1Gi <none> <none>"]).said, "large", "an unbound PVC cannot expand");
        assert.equal(expand(["set-0 8Gi 8Gi <none>"]).said, "large", "it is already larger");
        assert.equal(expand(["set-0 50Gi 5Gi no room"]).said, "large", "a larger request was never satisfied");
    });

    it("reports a PVC that was just patched before one that is already expanding", () => {
        assert.equal(
            expand(["set-0 5Gi 1Gi <none>", "set-1 1Gi 1Gi <none>"]).said,
            "the volume of set-1 is being expanded to 5Gi",
        );
    });

    it("fails when the API server refuses a patch or does not answer", () => {
        const rows = ["set-0 1Gi 1Gi <none>", "set-1 1Gi 1Gi <none>"];
        const refused = expand(rows, { refuses: "set-1 --type=merge --dry-run=server" });
        assert.match(refused.said, /^PersistentVolumeClaim set-1 cannot be expanded to 5Gi: .* is forbidden: only dyn/);
        assert.deepEqual(
            refused.patches.filter((line) => !line.includes("--dry-run=server")),
            [],
        );
        const later = expand(rows, { refuses: "set-0 --type=merge --dry-run=none" });
        assert.match(later.said, /^PersistentVolumeClaim set-0 cannot be expanded/, "even after a successful dry run");
        assert.match(expand(rows, { refuses: "get" }).said, /^cannot read the PVC sizes: /);
    });

    it("compares quantities by value", () => {
        const rows = (size: string) => [`set-0 ${size} ${size} <none>`];
        for (const [has, desired] of [
            ["1Gi", "1025Mi"],
            ["1G", "1Gi"],
            ["1e9", "1Gi"],
            ["1073741823", "1Gi"],
            ["1500m", "2"],
            ["900Gi", "1Ti"],
            ["999k", "1M"],
        ] as const) {
            assert.notEqual(expand(rows(has), { desired }).said, "large", `${has} < ${desired}`);
            assert.equal(expand(rows(desired), { desired: has }).said, "large", `${desired} > ${has}`);
            assert.equal(expand(rows(has), { desired: has }).said, "large");
        }
    });

    const rollout = (growth: string, seconds: number) => {
        const shell = new Shell(["rollout/rollout"]).has("state/expansion-refused-since", "1000");
        const { out } = shell.run(
            `clock_read() { NOW=$((1000 + ${seconds})); }
            pvc_expand() { EXPANSION_STATUS='${growth}'; [ -z "$EXPANSION_STATUS" ]; }
            abort_with() { echo "$1"; exit; }
            if wait_for_volumes; then echo continues; else echo waits; fi`,
        );
        return {
            out: out.join(),
            status: shell.file("state/status"),
            since: shell.file("state/expansion-refused-since"),
        };
    };

    it("blocks the rollout, and fails it if Kubernetes keeps refusing", () => {
        assert.deepEqual(rollout("", 99), { out: "continues", status: undefined, since: undefined });
        const growing = rollout("the volume is being expanded", 99);
        assert.deepEqual(growing, { out: "waits", status: "waiting: the volume is being expanded", since: undefined });
        const refused = 'claim "x" is forbidden: only dynamically provisioned pvc can be resized';
        assert.equal(rollout(refused, 29).out, "waits");
        assert.match(
            rollout(refused, 30).out,
            /^gave up: claim "x" .*\. No volume or running member was changed\. Revert stor/,
        );
    });

    it("delays the join of a pod with a new PVC for at most a minute", () => {
        const joins = (seconds: number, code = "pvc_expand() { EXPANSION_STATUS=grows; return 1; }") => {
            const shell = new Shell(["member/start"]).has("state/growing", "1000");
            return shell.run(
                `clock_read() { NOW=$((1000 + ${seconds})); }\n${code}\njoin_volume_is_expanded && echo joins || echo waits`,
            ).out[0];
        };
        assert.equal(joins(59), "waits");
        assert.equal(joins(60), "joins");
        assert.equal(joins(0, "pvc_expand() { :; }"), "joins");
    });
});

describe("an expansion that does not finish", () => {
    /** The rollout's termination message after polls at these times. */
    function verdictAfter(seconds: number[], conditions = "", status = "the volume of set-0 is being expanded to 5Gi") {
        const shell = new Shell(["rollout/rollout"]).with({ STORAGE_TARGET: "5Gi@local-path" });
        shell.run(`cluster_state_read || true; event_emit() { :; }; logins_warning() { :; }
            pvc_expand() { EXPANSION_STATUS='${status}'; false; }
            kube() { echo conditions${conditions}; }
            clock_read() { NOW=$now; }
            for now in ${seconds.join(" ")}; do wait_for_volumes || true; done`);
        return shell.file("state/verdict");
    }

    it("ends the rollout with the migration's confirmation if no driver has begun it", () => {
        assert.match(verdictAfter([1000, 1091])!, /no driver has begun .* confirmStorageMigration 5Gi@local-path /);
    });

    it("is awaited at first, while a driver works on it, and while the sizes are unknown", () => {
        assert.equal(verdictAfter([1000, 1080]), undefined);
        assert.equal(verdictAfter([1000, 1500], "Resizing"), undefined);
        assert.equal(verdictAfter([1000, 1500], "", "cannot read the PVC sizes"), undefined);
    });
});
