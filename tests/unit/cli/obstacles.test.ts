// What keeps a stopped member from returning, as the command finds it out with kubectl, and what each command then does.
import assert from "node:assert/strict";

import type { V1StatefulSet } from "@kubernetes/client-node";

import { Cluster } from "../../../cli/cluster/cluster";
import type { Kubectl } from "../../../cli/cluster/kubectl";
import { fetchObstacles } from "../../../cli/cluster/obstacles";
import { pollJob } from "../../../cli/cluster/pods";
import type { Member, View } from "../../../cli/cluster/view";
import { diagnose } from "../../../cli/diagnosis/diagnose";
import { planReplacement } from "../../../cli/features/member/plan";
import { planRecovery } from "../../../cli/features/recover/plan";
import { planRestart } from "../../../cli/features/restart/plan";
import { checkRestore } from "../../../cli/features/restore/plan";
import type { EtcdClusterArgs } from "../../../components";
import { resolve } from "../../../components/etcd-cluster/for-cli";
import { ADMISSION } from "../../support/admission-texts";
import { TestCa, type CertificateFiles } from "../../support/shell/tls";
import { LEADERLESS, member, supported } from "../../support/unit/cli-view";
import { registerCluster } from "../../support/unit/component";

const OWN = { name: "db", namespace: "infra", tls: "secret", tlsSecret: "own" } as const;
const TOO_LARGE = 'pods "db-0" is forbidden: maximum memory usage per Container is 1Gi, but limit is 1536Mi';
const refusing = (text: string) => `Error from server (Forbidden): error when creating "STDIN": ${text}\n`;
const EXISTS = 'Error from server (AlreadyExists): error when creating "STDIN": pods "db-0" already exists';

interface World {
    args?: EtcdClusterArgs;
    members?: Member[];
    /** What the dry run prints. */
    dryRun?: string;
    files?: Partial<CertificateFiles>;
    quota?: { hard: object; used: object };
    missing?: RegExp;
    /** Makes every `kubectl get` fail. */
    isBlind?: boolean;
}

describe("an obstacle to a member's return", () => {
    let ca: TestCa;
    let good: CertificateFiles;
    const issue = (other = {}, issuer = ca) => issuer.issue(resolve(OWN), other);

    before(async () => {
        ca = await TestCa.make();
        good = await issue();
    });

    /** Registering takes most of a test's time. */
    const registered = new Map<string, V1StatefulSet[]>();

    async function objectsOf(args: EtcdClusterArgs = {}): Promise<V1StatefulSet[]> {
        const key = JSON.stringify(args);
        if (!registered.has(key)) {
            const [, resources] = await registerCluster({ ...OWN, ...args });
            registered.set(
                key,
                resources.map(({ inputs }) => inputs as V1StatefulSet),
            );
        }
        return registered.get(key)!;
    }

    async function read({ args, members, dryRun = EXISTS, files, quota, missing, isBlind }: World): Promise<View> {
        const objects = await objectsOf(args);
        const data = Object.fromEntries(Object.entries({ ...good, ...files }).map(([key, pem]) => [key, btoa(pem)]));
        const items = quota ? [{ metadata: { name: "team" }, status: quota }] : [];
        const run: Kubectl["run"] = async ([verb, ...words]) => {
            if (verb === "exec") {
                return { status: 0, stdout: "orders\nroot\n", stderr: "" };
            }
            if (verb === "create") {
                assert.ok(words.includes("--dry-run=server"));
                return { status: 1, stdout: "", stderr: dryRun };
            }
            const stdout = missing?.test(words[1]!) ? "" : JSON.stringify({ data, items });
            return isBlind ? { status: 1, stdout: "", stderr: "(Forbidden)" } : { status: 0, stdout, stderr: "" };
        };
        const rollout = objects.find(({ kind, metadata }) => kind === "Job" && metadata!.name === "db-rollout")!;
        const statefulSet = objects.find(({ kind }) => kind === "StatefulSet");
        return fetchObstacles(
            supported(members ?? [0, 1, 2].map((ordinal) => member(ordinal)), {
                cluster: new Cluster("db", "infra", { run } as Kubectl),
                statefulSet,
                objects: [{ ...rollout, status: { conditions: [{ type: "Complete", status: "True" }] } } as object],
            }),
        );
    }

    const causeIn = async (world: World) => (await read(world)).obstacles?.map(({ cause }) => cause).join() ?? "";
    const restore = (view: View) => checkRestore(view, { given: "FILE", isFile: true }, {});

    it("stops restart and member replace, and the doctor names the setting", async () => {
        const view = await read({ dryRun: refusing(TOO_LARGE) });
        const why = /could not return .*pod: pods "db-0" is forbidden: maximum memory.*set resources/;
        assert.throws(() => planRestart(view), why);
        assert.throws(() => planRestart(view, 1), why);
        assert.throws(() => planReplacement(view, 1), why);
        const { id, advice } = diagnose(view, [])[0]!;
        assert.equal(id, "pod-would-be-refused");
        assert.match(advice!, /LimitRange, or set resources/);
        // A restore keeps the pods.
        restore(view);
    });

    it("does not keep a broken pod from being replaced", async () => {
        const members = [member(0), member(1, LEADERLESS), member(2)];
        const view = await read({ members, dryRun: refusing(TOO_LARGE), files: { "tls.key": "" } });
        planRestart(view, 1);
        planReplacement(view, 1);
    });

    it("is any permanent refusal of the pod, and no other answer", async () => {
        for (const [verdict, text] of ADMISSION) {
            assert.equal((await causeIn({ dryRun: refusing(text) })) !== "", verdict === "final", text);
        }
        for (const dryRun of [
            refusing('pods is forbidden: User "me" cannot create resource "pods"'),
            `Warning: the policy would have denied the request\n${EXISTS}`,
            "no answer in time",
        ]) {
            assert.equal(await causeIn({ dryRun, isBlind: true }), "");
        }
    });

    it("is not looked for with preflightChecks off, which a policy's refusal offers", async () => {
        const dryRun = refusing('admission webhook "v.example" denied the request: people create no pods');
        const view = await read({ dryRun });
        assert.throws(() => planRestart(view), /set preflightChecks to false and run pulumi up/);
        planRestart(await read({ dryRun, args: { preflightChecks: false } }));
    });

    it("is a quota that was lowered below its use, but not a full one", async () => {
        const used = { pods: "3", "limits.memory": "5Gi", "limits.cpu": "2", secrets: "9" };
        const under = (hard: object) => causeIn({ quota: { hard, used } });
        assert.equal(await under({ ...used, "limits.cpu": "1", secrets: "1" }), "");
        assert.equal(await under({ pods: "2" }), "ResourceQuota team lacks 1 of pods");
        assert.equal(await under({ "limits.memory": "4Gi" }), "ResourceQuota team lacks 1024Mi of limits.memory");
    });

    it("is a missing Secret or ConfigMap of the pod", async () => {
        assert.match(await causeIn({ missing: /^own$/ }), /^the Secret own, which the members mount, does not exist$/);
        assert.match(await causeIn({ missing: /scripts/ }), /^the ConfigMap db-scripts-\w+, which/);
    });

    it("is a certificate that etcd or its peers would reject", async () => {
        const issuer = await ca.intermediate();
        const indirect = { ...(await issue({}, issuer)), "ca.crt": ca.pem };
        const own = indirect["tls.crt"];
        const cases: [Partial<CertificateFiles>, RegExp][] = [
            [{}, /^$/],
            [{ ...indirect, "tls.crt": own + issuer.pem }, /^$/],
            [{ ...indirect, "ca.crt": issuer.pem }, /^$/],
            [{ ...indirect, "tls.crt": own + issuer.pem + ca.pem }, /^$/],
            [await issue({ usages: [] }), /^$/],
            [indirect, /lacks an intermediate CA.*CN=an intermediate CA/],
            [{ ...indirect, "tls.crt": issuer.pem + own }, /must begin with the members' own/],
            [{ "ca.crt": (await TestCa.make()).pem }, /does not lead to a CA/],
            [await issue({ usages: ["server_auth"] }), /lacks the usage clientAuth$/],
            [await issue({ usages: ["client_auth"] }), /lacks the usage serverAuth$/],
            [await issue({ hours: 0 }), /the certificate expired at/],
            [await issue({ dnsNames: ["db.infra.svc"] }), /not cover db-0\.db\.infra\.svc\.cluster\.local$/],
            [await issue({ dnsNames: ["*.db.infra.svc.cluster.local"] }), /not cover db\.infra\.svc$/],
            [{ "tls.key": indirect["tls.key"] }, /tls\.key does not belong/],
            [{ "ca.crt": "" }, /ca\.crt is missing/],
            [{ "tls.crt": "text" }, /tls\.crt is missing/],
        ];
        for (const [files, cause] of cases) {
            assert.match(await causeIn({ files }), cause);
        }
    });

    it("is no usage that a single member does not need", async () => {
        assert.equal(await causeIn({ args: { replicas: 1 }, files: await issue({ usages: ["server_auth"] }) }), "");
    });

    it("in the certificate also stops a rollback, and a recovery that would only lose writes", async () => {
        const files = await issue({ usages: ["server_auth"] });
        const serving = await read({ files });
        assert.throws(() => restore(serving), /could not return .*clientAuth/);
        const down = await read({ files, members: [0, 1, 2].map((ordinal) => member(ordinal, LEADERLESS)) });
        assert.equal(diagnose(down, [])[0]!.id, "certificate-unusable");
        assert.throws(() => planRecovery(down, {}), /no recovery is needed.*clientAuth/);
        restore(down);
    });

    it("is no common name of an etcd user, which the doctor reports with tlsClientAuth", async () => {
        const findingFor = async (commonName: string, tlsClientAuth = true) => {
            const view = await read({ args: { tlsClientAuth }, files: await issue({ commonName }) });
            planRestart(view);
            return diagnose(view, []).find(({ id }) => id.startsWith("certificate"))?.id;
        };
        assert.equal(await findingFor("root"), "certificate-names-user");
        assert.equal(await findingFor("orders"), "certificate-names-user");
        assert.equal(await findingFor("db"), undefined);
        assert.equal(await findingFor("root", false), undefined);
    });
});

describe("a Job of the command whose pod Kubernetes refuses", () => {
    function poll(message: string, job: object) {
        const event = { reason: "FailedCreate", message: `Error creating: ${message}`, involvedObject: { uid: "new" } };
        const answers: Record<string, object> = { pods: { items: [] }, events: { items: [event] }, job };
        const run: Kubectl["run"] = async ([, kind]) => ({
            status: 0,
            stdout: JSON.stringify(answers[kind!]),
            stderr: "",
        });
        return pollJob(new Cluster("db", "infra", { run } as Kubectl), "db-restore-now");
    }
    const WAITING = { metadata: { uid: "new" } };

    it("ends the wait at once", () =>
        assert.rejects(poll(TOO_LARGE, WAITING), /refuses the pod of Job db-restore-now: pods .*set resources/));

    it("is awaited if the refusal may clear, is about an earlier Job, or was overcome", async () => {
        await poll("pods is forbidden: exceeded quota: q", WAITING);
        await poll(TOO_LARGE, { metadata: { uid: "newer" } });
        await poll(TOO_LARGE, { ...WAITING, status: { succeeded: 1 } });
    });
});
