// How a Job diagnoses and reports a wait. The sample messages are those of Kubernetes 1.34 and container runtimes.
import assert from "node:assert/strict";

import { ADMISSION } from "../support/admission-texts";
import { Shell } from "../support/shell/functions";

const ROLLOUT = ["rollout/rollout"];

describe("the classification of Kubernetes messages", () => {
    const verdict = (kind: string, text: string) =>
        new Shell(ROLLOUT).with({ TEXT: text }).run(`classify_${kind} "$TEXT"`).out.join();

    const texts: [kind: string, verdict: string, text: string][] = [
        ...ADMISSION.map(([verdict, text]): [string, string, string] => [
            "admission",
            verdict,
            `create Pod set-0 in StatefulSet set failed error: ${text}`,
        ]),
        ["image", "final", 'failed to resolve reference "r.example/etcd:v1": r.example/etcd:v1: not found'],
        ["image", "final", "manifest unknown: manifest tagged by v1 is not found"],
        ["image", "final", "pull access denied, repository does not exist or may require authorization"],
        ["image", "final", "failed to authorize: failed to fetch anonymous token: 401 Unauthorized"],
        ["image", "final", "unexpected status from HEAD request to https://r.example/v2/: 403 Forbidden"],
        ["image", "final", 'InvalidImageName couldn\'t parse image name "ETCD": invalid reference format'],
        ["image", "wait", "unexpected status code 429: toomanyrequests: You have reached your pull rate limit"],
        ["image", "wait", "dial tcp: lookup r.example on 10.96.0.10:53: no such host"],
        ["image", "wait", "dial tcp 10.0.0.1:443: connect: connection refused"],
        ["image", "wait", "unexpected status from HEAD request to https://r.example/v2/: 503 Service Unavailable"],
        ["image", "wait", "net/http: request canceled (Client.Timeout exceeded while awaiting headers)"],
        ["image", "wait", "write /var/lib/containerd/x: no space left on device"],
        ["image", "wait", "Back-off pulling image"],
        [
            "issuer",
            "final",
            'Pending: Referenced "ClusterIssuer" not found: clusterissuer.cert-manager.io "company" not found',
        ],
        ["issuer", "final", "Denied: the policy does not allow that name"],
        ["issuer", "wait", "Pending: Waiting on certificate issuance from order default/x: \\"],
        ["storage_class", "final", 'storageclass.storage.k8s.io "fast" not found'],
        ["storage_class", "wait", 'failed to provision volume with StorageClass "fast": quota is used up'],
    ];
    for (const [kind, expected, text] of texts) {
        it(`${kind}: ${expected}: ${text.slice(0, 90)}`, () => assert.equal(verdict(kind, text), expected));
    }
});

describe("the diagnosis of a pod that is not Ready", () => {
    const UID = "u0";
    const POD = `0 ${UID} new False`;
    /** The causes line for ordinal 0. `events` and `objects` are kubectl's output. */
    const cause = (
        {
            events = [],
            objects = [],
            pod = `${POD} no`,
            clusterState = ["formed id"],
            before = "0",
            resolv = "",
        }: Partial<{
            events: string[];
            objects: string[];
            pod: string;
            clusterState: string[];
            before: string;
            resolv: string;
        }>,
        code = "",
    ) => {
        const shell = new Shell(ROLLOUT)
            .has("state/pods", pod)
            .has("state/events", events.join("\n"))
            .has("state/events-before", before)
            .has("state/objects", objects.join("\n"))
            .has("resolv", resolv)
            .clusterState(...clusterState);
        shell.with({ RESOLV_CONF: `${shell.folder}/resolv` });
        return shell
            .run(
                `REVISION=new; cluster_state_read\ntimeout() { shift; "$@"; }\nnslookup() { echo "Address: 1.2.3.4"; }\n${code}\ncause_of_pod 0`,
            )
            .out.join("|");
    };

    it("treats the events of the first successful poll as old", () => {
        const shell = new Shell(ROLLOUT);
        const reads = (code: string) => {
            shell.run(`kube() { ${code}; }\nobserve_events`);
            return shell.file("state/events-before");
        };
        assert.deepEqual([reads("return 1"), reads("echo '7 Pod x'"), reads("echo '9 Pod x'")], [undefined, "7", "7"]);
    });

    const refused = (why: string, rv = 7, pod = "set-0") =>
        `${rv} StatefulSet set s FailedCreate "create Pod ${pod} in StatefulSet set failed error: pods \\"${pod}\\" is forbidden: ${why}"`;

    it("reports the latest admission error, as final only if it is newer than the first poll", () => {
        const events = [refused("older", 3), refused("violates PodSecurity"), refused("other", 8, "set-01")];
        const text = 'pods "set-0" is forbidden: violates PodSecurity';
        assert.equal(cause({ events, pod: "" }), `0 admission final ${text}`);
        assert.equal(cause({ events, pod: "", before: "7" }), `0 admission wait ${text}`);
        assert.equal(cause({ pod: "" }), "");
        assert.equal(cause({ events, pod: POD.replace("False", "Going") }), "");
    });

    it("reports a PVC whose StorageClass is unset or does not exist", () => {
        const unscheduled = 'PodScheduled set-0 "0/1 nodes are available: unbound PersistentVolumeClaims"';
        const claim = (text: string) => [unscheduled, `claim datadir-set-0 ${text}`];
        assert.match(cause({ objects: claim("Pending %!q(<nil>)") }), /^0 storage final .* names no StorageClass/);
        // An empty class means a statically provisioned volume, which someone may still create.
        const waits = "0 scheduling wait cannot be scheduled: 0/1 nodes are available: unbound PersistentVolumeClaims";
        assert.equal(cause({ objects: claim('Pending ""') }), waits);
        assert.equal(cause({ objects: claim('Bound "fast"') }), waits);
        assert.equal(cause({ objects: [unscheduled] }), waits);
        const provisioningFailed = (text: string) => [
            `5 PersistentVolumeClaim datadir-set-0 c ProvisioningFailed "${text}"`,
        ];
        const none = provisioningFailed('storageclass.storage.k8s.io \\"fast\\" not found');
        assert.match(
            cause({ objects: claim('Pending "fast"'), events: none }),
            /^0 storage final .* "fast" not found$/,
        );
        const full = provisioningFailed("no room");
        assert.match(cause({ objects: claim('Pending "fast"'), events: full }), /^0 storage wait .*: no room$/);
    });

    it("reports the latest image pull error, as final only for a pod of the new revision", () => {
        const objects = ['waiting set-0 etcd ImagePullBackOff "Back-off pulling image \\"e\\""'];
        const events = [
            `5 Pod set-0 ${UID} Failed "Failed to pull image \\"e\\": e: not found"`,
            `6 Pod set-0 ${UID} Failed "Error: ImagePullBackOff"`,
            '7 Pod set-0 before Failed "Failed to pull image \\"e\\": timeout"',
        ];
        const text = "the image of container etcd cannot be pulled:";
        assert.equal(cause({ objects, events }), `0 image final ${text} Failed to pull image "e": e: not found`);
        assert.equal(cause({ objects }), `0 image wait ${text} Back-off pulling image "e"`);
        const old = cause({ objects, events, pod: `0 ${UID} old False no` });
        assert.equal(old, `0 image wait ${text} Failed to pull image "e": e: not found`);
        assert.equal(cause({ objects: ["waiting set-0 etcd ContainerCreating %!q(<nil>)"], events: [] }), "");
    });

    it("reports the probe output, as final when the member refuses its volume", () => {
        const probeEvents = (text: string, uid = UID) => [
            `5 Pod set-0 ${uid} Unhealthy "Readiness probe failed: ${text}\\n"`,
            `9 Pod set-1 ${UID} Unhealthy "Readiness probe failed: no"`,
        ];
        const pod = `${POD} yes`;
        assert.equal(cause({ events: probeEvents("WAITING to join"), pod }), "0 member wait WAITING to join ");
        assert.match(
            cause({ events: probeEvents("not ours reason-code: refused-other-cluster"), pod }),
            /^0 foreign final REFUSED: its volume/,
        );
        assert.equal(cause({ events: probeEvents("not ours reason-code: refused-other-cluster", "before"), pod }), "");
        const reports = ["member-0 foreign abc"];
        assert.match(cause({ pod, clusterState: reports }), /^0 foreign final REFUSED: .*destroyed stack/);
        assert.equal(
            cause({ pod, clusterState: [...reports, "formed id"] }),
            "",
            "the report may predate a disk replacement",
        );
    });

    it("reports a wrong domain when DNS answers NXDOMAIN", () => {
        const pod = `${POD} yes`;
        const none = `nslookup() { echo "$1" >&2; echo "** server can't find it: NXDOMAIN"; return 1; }`;
        const resolv = "search default.svc.real.example svc.real.example real.example";
        const known = cause({ pod, resolv }, none);
        assert.match(known, /^0 domain final the domain cluster.local does not resolve, .*, which is real.example$/);
        assert.match(cause({ pod }, none), /Set clusterDomain to the DNS domain of this Kubernetes cluster$/);
        assert.equal(cause({ pod }, "nslookup() { echo 'connection timed out'; return 1; }"), "");
        assert.equal(cause({ pod }, `nslookup() { case $1 in kube*) ;; *) echo NXDOMAIN ;; esac; }`), "");
        const ready = `${POD.replace("False", "True")} yes`;
        assert.match(cause({ pod: ready }, none), /^0 domain final/, "a single Ready member is unreachable too");
        const before = [`5 Pod set-0 ${UID} Unhealthy "Readiness probe failed: REFUSED"`];
        assert.equal(cause({ pod: ready, events: before }), "");
        assert.equal(cause({ pod: `${POD} no` }, none), "", "a pod that is not running has no DNS record");
    });

    it("reports a wrong domain when DNS fails for it but resolves the pod's own domain", () => {
        const pod = `${POD} yes`;
        const resolv = "search default.svc.real.example svc.real.example real.example";
        const fails = (known: string, how = "SERVFAIL") =>
            `nslookup() { case $1 in *${known}.) echo "Name: $1" ;; *) echo "can't find: ${how}"; return 1 ;; esac; }`;
        for (const how of ["SERVFAIL", "REFUSED"]) {
            assert.match(
                cause({ pod, resolv }, fails("real.example", how)),
                /^0 domain final .* which is real.example$/,
            );
        }
        assert.equal(cause({ pod, resolv }, fails("nowhere")), "", "DNS fails for every name");
        assert.equal(cause({ pod }, fails("real.example")), "");
        assert.equal(cause({ pod, resolv: resolv.replaceAll("real.example", "cluster.local") }, fails("svc.x")), "");
    });

    it("reports what keeps the containers from starting", () => {
        const objects = ['waiting set-0 etcd CreateContainerConfigError "secret \\"x\\" not found"'];
        assert.equal(
            cause({ objects }),
            '0 start wait container etcd: CreateContainerConfigError secret "x" not found',
        );
        const events = [`5 Pod set-0 ${UID} FailedMount "MountVolume.SetUp failed: secret \\"t\\" not found"`];
        assert.equal(cause({ events }), '0 start wait MountVolume.SetUp failed: secret "t" not found');
        const unready = ['Ready set-0 "containers with unready status: [etcd]"'];
        assert.equal(cause({ objects: unready }), "0 start wait containers with unready status: [etcd]");
    });
});

describe("the rollout's search for causes", () => {
    const refresh = (shell: Shell, second: number, pods: string) => {
        shell.has("state/pods", pods).clusterState("formed id");
        const { out } = shell.run(`clock_read() { NOW=${second}; }
            observe_events() { echo polls; : >"$STATE_DIR/events"; }
            observe_conditions() { echo "at $*"; : >"$STATE_DIR/objects"; }
            cause_of_pod() { echo "$1 image wait no"; }
            cause_refresh`);
        return out.join();
    };
    const PODS = ["0 u0 new True yes", "1 u1 new False yes", "2 u2 new True yes"];

    it("runs every few seconds once a pod has been unready for a moment", () => {
        const shell = new Shell(ROLLOUT);
        const bad = PODS.join("\n");
        const seen = [1000, 1002, 1003, 1004, 1007, 1008].map((second) => refresh(shell, second, bad));
        assert.deepEqual(seen, ["", "", "polls,at 1", "", "", "polls,at 1"]);
        assert.equal(shell.file("state/causes"), "1 image wait no");
        assert.equal(refresh(shell, 1020, bad.replaceAll("False", "True")), "");
        assert.equal(shell.file("state/causes"), undefined);
        assert.equal(refresh(shell, 1021, PODS.slice(0, 1).join("\n")), "");
        assert.equal(refresh(shell, 1030, PODS.slice(0, 1).join("\n")), "polls,at 1 2");
    });

    it("also runs while a Ready pod does not answer", () => {
        const healthy = PODS.join("\n").replaceAll("False", "True");
        const shell = new Shell(ROLLOUT).has("state/silent", "2").has("state/unhealthy-since", "990");
        assert.equal(refresh(shell, 1000, healthy), "polls,at 2");
        shell.has("state/silent", "");
        assert.equal(refresh(shell, 1010, healthy), "");
    });

    /** The terminal cause at `second`, or an empty string. */
    const terminalCause = (shell: Shell, second: number, ...causes: string[]) =>
        shell.has("state/causes", causes.join("\n")).run(`clock_read() { NOW=${second}; }\nterminal_cause`).out.join();

    it("yields a terminal cause once that cause has persisted", () => {
        const shell = new Shell(ROLLOUT);
        const image = ["1 member wait x", "2 image final not found"];
        assert.deepEqual(
            [1000, 1089, 1090].map((second) => terminalCause(shell, second, ...image)),
            ["", "", "2 image final not found"],
        );
        assert.equal(terminalCause(shell, 1091, "2 storage final none"), "", "another kind restarts the timer");
        assert.equal(terminalCause(shell, 1100, "2 storage wait none"), "");
        assert.equal(terminalCause(shell, 1185, "2 storage final none"), "");
        assert.equal(terminalCause(shell, 1275, "1 storage final none"), "1 storage final none");
        assert.equal(new Shell(ROLLOUT).run("terminal_cause").status, 0);
    });
});

describe("a Job's status events", () => {
    /** Runs `code` and returns each event write, followed by its JSON. `answers` is the API server's reaction. */
    const eventWrites = (shell: Shell, code: string, answers = ":") => {
        const { out, status, said } = shell.with({ JOB_NAME: "job", JOB_UID: "uid" }).run(
            `kube() {
                case $* in
                    'create --raw '*) echo "create $3" ;;
                    'replace --raw '*) echo "replace $3" ;;
                    *) return 1 ;;
                esac >&3
                cat "$5" >&3
                ${answers}
            }
            ${code}`.replace(/^/, "exec 3>&1\n"),
        );
        assert.equal(status, 0, said);
        return out;
    };
    const at = (second: number, status: string) =>
        `clock_read() { NOW=${second}; }\nlog_status '${status}'\nevent_report_status`;
    const messages = (out: string[]) =>
        out
            .filter((line) => line.startsWith("{"))
            .map((line) => JSON.parse(line))
            .map(({ type, reason, message, count }) => `${type} ${reason} ${count} ${message}`);

    it("report progress once and immediately, and a lasting wait repeatedly", () => {
        const shell = new Shell(ROLLOUT);
        const reportAt = (second: number, status: string) => messages(eventWrites(shell, at(second, status)));
        assert.deepEqual(reportAt(1000, "restarting set-2"), ["Normal Progress 1 restarting set-2"]);
        assert.deepEqual(reportAt(1001, "restarting set-2"), []);
        assert.deepEqual(reportAt(1002, "waiting: no pod"), []);
        assert.deepEqual(reportAt(1013, "waiting: no pod"), []);
        assert.deepEqual(reportAt(1014, "waiting: no pod"), ["Warning Waiting 1 no pod (for 12 s)"]);
        assert.deepEqual(reportAt(1043, "waiting: no pod"), []);
        assert.deepEqual(reportAt(1044, "waiting: no pod"), ["Warning Waiting 2 no pod (for 42 s)"]);
        assert.deepEqual(reportAt(1046, "waiting: something else"), []);
        assert.deepEqual(reportAt(1049, "waiting: something else"), ["Warning Waiting 3 something else (for 47 s)"]);
        assert.deepEqual(reportAt(1050, "restarting set-1"), ["Normal Progress 2 restarting set-1"]);
        assert.deepEqual(reportAt(1055, "waiting: something else"), []);
    });

    it("use one event per reason, attached to the Job", () => {
        const shell = new Shell(ROLLOUT);
        const [first, event] = eventWrites(shell, "event_emit Warning Waiting 'a \"b\" \\ c'");
        assert.equal(first, "create /api/v1/namespaces/default/events");
        const { metadata, involvedObject, message, count, firstTimestamp } = JSON.parse(event!);
        assert.deepEqual(metadata, { name: "set-0.waiting", namespace: "default" });
        const job = { apiVersion: "batch/v1", kind: "Job", namespace: "default", name: "job", uid: "uid" };
        assert.deepEqual([involvedObject, message, count], [job, 'a "b" \\ c', 1]);
        const [second, again] = eventWrites(shell, "event_emit Warning Waiting d");
        assert.equal(second, "replace /api/v1/namespaces/default/events/set-0.waiting");
        const { count: twice, firstTimestamp: since } = JSON.parse(again!);
        assert.deepEqual([twice, since], [2, firstTimestamp]);
    });

    it("recreate an expired event, replace an unknown one, and tolerate a missing permission", () => {
        const verbs = (shell: Shell, answers: string) =>
            eventWrites(shell, "KUBE_ERROR=kept; event_emit Warning Waiting x; echo $KUBE_ERROR", answers).filter(
                (line) => !line.startsWith("{"),
            );
        const short = (lines: string[]) => lines.map((line) => line.split(" ")[0]);
        const failing = (verb: string, why: string) => `case $1 in ${verb}) KUBE_ERROR='${why}'; return 1 ;; esac`;
        const shell = new Shell(ROLLOUT);
        assert.deepEqual(short(verbs(shell, failing("create", "Error (AlreadyExists): x"))), [
            "create",
            "replace",
            "kept",
        ]);
        assert.deepEqual(short(verbs(shell, failing("replace", "Error (NotFound): x"))), ["replace", "create", "kept"]);
        assert.deepEqual(short(verbs(new Shell(ROLLOUT), failing("*", "Error (Forbidden): x"))), ["create", "kept"]);
        const withoutJob = new Shell(ROLLOUT).run("kube() { echo kube; }\nevent_emit Warning Waiting x");
        assert.deepEqual([withoutJob.status, withoutJob.out], [0, []]);
    });
});

describe("the rollout's wait for its certificate", () => {
    /** Runs one step with these conditions of the Certificates and CertificateRequests. */
    const step = (certificates: Record<string, string>, requests: string[] = [], files: string[] = []) => {
        const shell = new Shell(ROLLOUT);
        files.forEach((file) => shell.has(`secrets/tls/${file}`));
        Object.entries(certificates).forEach(([name, text]) => shell.has(`c-${name}`, text));
        shell.has("requests", requests.join("\n")).clusterState("formed id");
        shell.with({ CERTIFICATES: Object.keys(certificates).join(" "), TLS_DIR: `${shell.folder}/secrets/tls` });
        const { out, said } = shell.run(`
            pods_read() { echo reads pods; return 1; }
            kube() {
                case $* in
                    'get certificates.cert-manager.io '*) cat "$STATE_DIR/../c-$3" ;;
                    'get certificaterequests'*) cat "$STATE_DIR/../requests" ;;
                esac
            }
            step || true`);
        return { out, said, status: shell.file("state/status"), causes: shell.file("state/causes"), shell };
    };
    const READY = 'Ready True Ready "fine"';
    const ISSUING = 'Ready False DoesNotExist "Issuing certificate as Secret does not exist"';

    it("reports why the certificate is not issued, from the latest request", () => {
        const request = (at: string, text: string) => `${at} tls Pending "${text}"`;
        const missing =
            'Referenced \\"ClusterIssuer\\" not found: clusterissuer.cert-manager.io \\"company\\" not found';
        const requests = [
            request("2026-01-02", missing),
            request("2026-01-01", "older"),
            `2026-01-03 other Failed "x"`,
        ];
        const { status, causes, out } = step({ ca: READY, tls: ISSUING }, requests);
        assert.match(status!, /^waiting: Certificate tls is not issued: Pending: Referenced "ClusterIssuer" not found/);
        assert.match(causes!, /^- issuer final Certificate tls is not issued: Pending: Referenced/);
        assert.deepEqual(out, []);
        const alone = step({ tls: ISSUING });
        assert.match(alone.status!, /^waiting: Certificate tls is not issued: Issuing certificate as/);
        assert.match(alone.causes!, /^- issuer wait/);
        assert.match(step({ tls: "" }).status!, /cert-manager has not responded yet/);
        assert.match(step({ ca: ISSUING, tls: ISSUING }).status!, /Certificate ca /, "the CA is reported first");
    });

    it("lasts until the kubelet has mounted the certificate", () => {
        const issued = step({ tls: READY });
        assert.equal(issued.status, "waiting for the kubelet to mount the certificate");
        assert.equal(issued.shell.file("state/certified"), "yes");
        const mounted = step({ tls: READY }, [], ["ca.crt", "tls.crt", "tls.key"]);
        assert.deepEqual(mounted.out, ["reads pods"]);
        assert.deepEqual(step({ tls: READY }, [], ["ca.crt", "tls.crt"]).out, []);
        assert.deepEqual(step({}).out, ["reads pods"], "no Certificate, no wait");
    });
});
