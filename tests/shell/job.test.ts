// How a Job asks etcd, and the one event that it leaves.
import assert from "assert";

import { Shell } from "../support/shell/functions";

describe("a Job that asks etcd", () => {
    const asks = (etcdctl: string) =>
        new Shell(["job/query"]).has("secrets/root-password/password", "secret").run(`
            timeout() { ${etcdctl}; }
            if query_etcd 20 url defrag; then echo answered; else echo "failed: $CTL_ERROR"; fi`).out;

    it("does so as root and for a limited time, with the password in no argument", () => {
        assert.deepEqual(asks('echo "$ETCDCTL_USER:$ETCDCTL_PASSWORD"; echo "$*"'), [
            "root:secret",
            "-k 5 25 etcdctl --endpoints=url --dial-timeout=5s --command-timeout=20s defrag",
            "answered",
        ]);
    });

    it("tells what etcdctl complained of", () => {
        assert.deepEqual(asks("echo 'Error: no leader' >&2; return 1"), ["failed: Error: no leader"]);
    });

    it("tells that the time was up, however etcdctl was ended", () => {
        for (const code of [124, 137, 143]) {
            assert.deepEqual(asks(`echo Terminated >&2; return ${code}`), ["failed: no answer from etcd within 20 s"]);
        }
    });
});

describe("the event of a Job's run", () => {
    const EVENTS = "/api/v1/namespaces/default/events";
    const [CREATE, REPLACE] = [`create ${EVENTS}`, `replace ${EVENTS}/job-1.end`];

    function tells(refused: string, code = "") {
        const shell = new Shell(["job/event", "job/event"]).with({ JOB_NAME: "job-1" });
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
        assert.equal(status, 0, "no run fails for its event");
        return { out, said, sent: shell.file("data/sent") };
    }

    it("is one of the StatefulSet, and names the Job", () => {
        const { out, said, sent } = tells("");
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

    it("replaces that of an earlier try", () => {
        const { out, said } = tells("create");
        assert.deepEqual([out, said], [[CREATE, REPLACE], ""]);
    });

    it("leaves a line in the log when it is refused", () => {
        assert.equal(tells("create replace").said, "time set-0: no event was written: no replace\n");
    });

    it("is not written when the StatefulSet cannot be read", () => {
        const { out, said } = tells("", "kube_read_statefulset() { KUBE_ERROR=away; return 1; }");
        assert.deepEqual([out, said], [[], "time set-0: no event was written: away\n"]);
    });

    it("is not written by a pod of no Job", () => {
        const { out, said } = tells("", "unset JOB_NAME");
        assert.deepEqual([out, said], [[], ""]);
    });
});
