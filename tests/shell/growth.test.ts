// Volumes that are to be larger than the claim template says: which are asked for more, when that is over, and what is said meanwhile.
import assert from "assert";

import { Shell } from "../support/shell/functions";

/** `claims`: a line each, as kubectl prints them. `refuses`: to which of its calls the API server says no. */
function grows(claims: string[], { wanted = "5Gi", refuses = "nothing", code = "" } = {}) {
    const shell = new Shell(["rollout/rollout"]).has("state/rows", claims.join("\n"));
    const { out } = shell.run(
        `STS_SIZE=${wanted}
        kube() {
            case "$*" in
                *"${refuses}"*) KUBE_ERROR='persistentvolumeclaims "x" is forbidden: only dynamically provisioned pvc can be resized'; return 1 ;;
                get*) cat "$STATE_DIR/rows" ;;
                *) echo "$3 $5 \${7#*requests}" >>"$STATE_DIR/asked" ;;
            esac
        }
        ${code}
        if pvc_expand 0 1; then echo large; else echo "$GROWTH"; fi`,
    );
    return { said: out.join(), asked: shell.file("state/asked")?.split("\n") ?? [] };
}

describe("volumes that grow", () => {
    it("are none where the StatefulSet says nothing of that", () => {
        assert.deepEqual(grows([], { wanted: "''", code: "kube() { exit 3; }" }), { said: "large", asked: [] });
    });

    it("are asked for by their claims, after it was asked whether all would be taken", () => {
        const { said, asked } = grows(["set-0 1Gi 1Gi <none>", "set-1 1Gi 1Gi <none>"]);
        assert.equal(said, "the volume of set-0 is being expanded to 5Gi");
        const size = '":{"storage":"5Gi"}}}}';
        assert.deepEqual(asked, [
            ...["set-0", "set-1"].map((claim) => `${claim} --dry-run=server ${size}`),
            ...["set-0", "set-1"].map((claim) => `${claim} --dry-run=none ${size}`),
        ]);
    });

    it("are waited for until they have it, with the reason that Kubernetes gives", () => {
        const waits = grows(["set-0 5Gi 5Gi <none>", "set-1 5Gi 1Gi Waiting for user to (re-)start a pod"]);
        assert.equal(waits.said, "the volume of set-1 is being expanded to 5Gi: Waiting for user to (re-)start a pod");
        assert.deepEqual(waits.asked, []);
        assert.equal(grows(["set-0 5Gi 5Gi <none>", "set-1 5Gi 6Gi <none>"]).said, "large");
        assert.equal(grows(["set-0 1Gi <none> <none>"]).said, "large", "one that is not bound yet cannot grow");
        assert.equal(grows(["set-0 8Gi 8Gi <none>"]).said, "large", "somebody has made it larger still");
        assert.equal(grows(["set-0 50Gi 5Gi no room"]).said, "large", "more was asked for once, and never came");
    });

    it("are told of by the one that was just asked for, before one that is growing already", () => {
        assert.equal(
            grows(["set-0 5Gi 1Gi <none>", "set-1 1Gi 1Gi <none>"]).said,
            "the volume of set-1 is being expanded to 5Gi",
        );
    });

    it("are none when Kubernetes refuses one, or does not answer", () => {
        const rows = ["set-0 1Gi 1Gi <none>", "set-1 1Gi 1Gi <none>"];
        const refused = grows(rows, { refuses: "set-1 --type=merge --dry-run=server" });
        assert.match(refused.said, /^PersistentVolumeClaim set-1 cannot be expanded to 5Gi: .* is forbidden: only dyn/);
        assert.deepEqual(
            refused.asked.filter((line) => !line.includes("--dry-run=server")),
            [],
        );
        const later = grows(rows, { refuses: "set-0 --type=merge --dry-run=none" });
        assert.match(
            later.said,
            /^PersistentVolumeClaim set-0 cannot be expanded/,
            "also one that it would have taken",
        );
        assert.match(grows(rows, { refuses: "get" }).said, /^the sizes of the volumes are not known: /);
    });

    it("are compared by what quantities mean", () => {
        const rows = (size: string) => [`set-0 ${size} ${size} <none>`];
        for (const [has, wanted] of [
            ["1Gi", "1025Mi"],
            ["1G", "1Gi"],
            ["1e9", "1Gi"],
            ["1073741823", "1Gi"],
            ["1500m", "2"],
            ["900Gi", "1Ti"],
            ["999k", "1M"],
        ] as const) {
            assert.notEqual(grows(rows(has), { wanted }).said, "large", `${has} < ${wanted}`);
            assert.equal(grows(rows(wanted), { wanted: has }).said, "large", `${wanted} > ${has}`);
            assert.equal(grows(rows(has), { wanted: has }).said, "large");
        }
    });

    const holds = (growth: string, seconds: number) => {
        const shell = new Shell(["rollout/rollout"]).has("state/expansion-refused-since", "1000");
        const { out } = shell.run(
            `clock_read() { NOW=$((1000 + ${seconds})); }
            pvc_expand() { GROWTH='${growth}'; [ -z "$GROWTH" ]; }
            abort_with() { echo "$1"; exit; }
            if wait_for_volumes; then echo goes on; else echo waits; fi`,
        );
        return {
            out: out.join(),
            status: shell.file("state/status"),
            since: shell.file("state/expansion-refused-since"),
        };
    };

    it("hold the rollout, and end it when Kubernetes goes on refusing", () => {
        assert.deepEqual(holds("", 99), { out: "goes on", status: undefined, since: undefined });
        const growing = holds("the volume is being expanded", 99);
        assert.deepEqual(growing, { out: "waits", status: "waiting: the volume is being expanded", since: undefined });
        const refused = 'claim "x" is forbidden: only dynamically provisioned pvc can be resized';
        assert.equal(holds(refused, 29).out, "waits");
        assert.match(
            holds(refused, 30).out,
            /^gave up: claim "x" .*\. No volume or running member was changed\. Revert stor/,
        );
    });

    it("hold a pod whose volume was made anew for a minute, and not for ever", () => {
        const joins = (seconds: number, code = "pvc_expand() { GROWTH=grows; return 1; }") => {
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
