// How a Job queries etcd, and the event that records its result.
import assert from "node:assert/strict";

import { Shell } from "../support/shell/functions";

describe("a Job's etcd query", () => {
    const query = (etcdctl: string) =>
        new Shell(["job/query"]).has("secrets/root-password/password", "secret").run(`
            timeout() { ${etcdctl}; }
            if query_etcd 20 url defrag; then echo answered; else echo "failed: $CTL_ERROR"; fi`).out;

    it("runs as root with a timeout, and keeps the password out of the arguments", () => {
        assert.deepEqual(query('echo "$ETCDCTL_USER:$ETCDCTL_PASSWORD"; echo "$*"'), [
            "root:secret",
            "-k 5 25 etcdctl --endpoints=url --dial-timeout=5s --command-timeout=20s defrag",
            "answered",
        ]);
    });

    it("reports etcdctl's error", () => {
        assert.deepEqual(query("echo 'Error: no leader' >&2; return 1"), ["failed: Error: no leader"]);
    });

    it("reports a timeout however etcdctl was killed", () => {
        for (const code of [124, 137, 143]) {
            assert.deepEqual(query(`echo Terminated >&2; return ${code}`), ["failed: no answer from etcd within 20 s"]);
        }
    });
});

describe("a Job's result event", () => {
    const EVENTS = "/api/v1/namespaces/default/events";
    const [CREATE, REPLACE] = [`create ${EVENTS}`, `replace ${EVENTS}/job-1.end`];

    function emitResult(refused: string, code = "") {
        const shell = new Shell(["job/json", "job/event"]).with({ JOB_NAME: "job-1" });
        const { status, out, said } = shell.run(`
            exec 3>&1
            date() { echo time; }
            kube() {
                echo "$1 $3" >&3
                case '${refused}' in *$1*) KUBE_ERROR="no $1"; return 1 ;; esac
                cp "$5" "$DATA_ROOT/sent"
            }
            ${code}
            event_emit_result Warning Failed 'it said "no"'`);
        assert.equal(status, 0, "an event must never fail the Job");
        return { out, said, sent: shell.file("data/sent") };
    }

    it("is attached to the StatefulSet and names the Job", () => {
        const { out, said, sent } = emitResult("");
        assert.deepEqual([out, said], [[CREATE], ""]);
        assert.deepEqual(JSON.parse(sent!), {
            apiVersion: "v1",
            kind: "Event",
            metadata: { name: "job-1.end", namespace: "default" },
            involvedObject: {
                apiVersion: "apps/v1",
                kind: "StatefulSet",
                namespace: "default",
                name: "set",
                uid: "uid",
            },
            type: "Warning",
            reason: "Failed",
            message: 'it said "no" (Job job-1)',
            source: { component: "etcd-cluster" },
            firstTimestamp: "time",
            lastTimestamp: "time",
            count: 1,
        });
    });

    it("replaces the event of an earlier attempt", () => {
        const { out, said } = emitResult("create");
        assert.deepEqual([out, said], [[CREATE, REPLACE], ""]);
    });

    it("is logged as an error when the API server rejects it", () => {
        assert.equal(emitResult("create replace").said, "time set-0: cannot write event: no replace\n");
    });

    it("is not written when the StatefulSet cannot be read", () => {
        const { out, said } = emitResult("", "kube_read_statefulset() { KUBE_ERROR=away; return 1; }");
        assert.deepEqual([out, said], [[], "time set-0: cannot write event: away\n"]);
    });

    it("is not written by a pod that belongs to no Job", () => {
        const { out, said } = emitResult("", "unset JOB_NAME");
        assert.deepEqual([out, said], [[], ""]);
    });
});
