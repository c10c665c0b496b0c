// With the settings that the manual names, every pod and object passes a company's admission policies.
import assert from "node:assert/strict";

import type { V1PodList } from "@kubernetes/client-node";

import { RESERVED_CONTAINERS } from "../../../components/etcd-cluster/settings/checks/pod-reserved-names";
import { quoted } from "../../../components/etcd-cluster/util/quoted";
import { Bucket } from "../../support/bucket";
import { read } from "../../support/e2e/api";
import { loseAllVolumes, restoreLatest } from "../../support/e2e/backups";
import { cliOk, exits } from "../../support/e2e/cli";
import { ANNOTATION, COMPLIANT, enforcePolicies, LABEL, removePolicies } from "../../support/e2e/company-policies";
import { hashOfData, seed } from "../../support/e2e/data";
import { EtcdView } from "../../support/e2e/etcd";
import { kubectl } from "../../support/e2e/kubectl";
import { changed, EtcdStack } from "../../support/e2e/stack";
import { refusedIn } from "../../support/e2e/strict-namespace";
import { makeClusterAdmin } from "../../support/e2e/team";
import { waitFor } from "../../support/shell/wait";

const YEARLY = "0 0 1 1 *";

describe("under a company's admission policies", function () {
    this.bail(true);
    const bucket = new Bucket();
    /** The names of the containers in all pods that the policies have admitted. */
    const admitted = new Set<string>();
    let polling: NodeJS.Timeout;
    let stack: EtcdStack;
    let view: EtcdView;
    let hash: string;

    async function noteContainers(): Promise<void> {
        // The next poll makes up for a failed one.
        const pods = await read("/api/v1/pods", { labelSelector: LABEL }).catch(() => ({ items: [] }));
        for (const { name } of (pods as V1PodList).items.flatMap(({ spec }) => spec!.containers)) {
            admitted.add(name);
        }
    }

    before(async () => {
        [stack] = await Promise.all([EtcdStack.create({ replicas: 1, tls: "generated" }), bucket.start()]);
        await bucket.giveKeysTo(stack.namespace);
        await enforcePolicies(stack.namespace);
        polling = setInterval(noteContainers, 1000);
    });

    afterEach(async function () {
        if (this.currentTest?.state === "failed") {
            console.log(await stack.report());
        }
    });

    after(async () => {
        clearInterval(polling);
        await Promise.all([stack?.remove(), bucket.remove(), removePolicies()]);
    });

    it("a cluster is created", async () => {
        await stack.configureAll({
            ...COMPLIANT,
            backup: { ...bucket.backup, recoveryWindow: "1d", verifyInterval: "1m", ephemeralStorage: "1Gi" },
            defragmentation: YEARLY,
            replaceLostMemberAfter: "1h",
            clients: { orders: { access: [{ prefix: "/orders/" }] } },
        });
        stack.previews = true;
        await stack.upped();
        stack.previews = false;
        assert.deepEqual(changed(await stack.upped()), {});
        view = await EtcdView.of(stack);
        hash = await seed(view, 1);
    });

    it("the CronJobs run", async () => {
        for (const cronJob of [`${stack.name}-defrag`, `${stack.name}-repair`]) {
            await stack.kubectl("create", "job", `${cronJob}-now`, `--from=cronjob/${cronJob}`);
            await stack.kubectl("wait", "--for=condition=Complete", `job/${cronJob}-now`, "--timeout=300s");
        }
    });

    it("the archiver verifies the writes, and the command rolls back to them", async () => {
        const revision = await view.revision();
        const isVerified = async () =>
            JSON.parse(await cliOk(stack, "status -o json")).archive.verified?.revision >= revision;
        await waitFor("the verification", isVerified, { limit: 600, interval: 5000 });
        await cliOk(stack, "etcdctl -- del --prefix seed/");
        await cliOk(stack, `restore --to ${revision} --yes`);
        await view.settled(1);
        assert.equal(await hashOfData(view), hash);
    });

    it("a backup is taken, listed and restored", async () => {
        await cliOk(stack, "backup now");
        // Without the archiver, the list needs a Job.
        const archiver = `deployment/${stack.name}-archiver`;
        await stack.kubectl("delete", archiver, "--cascade=foreground");
        assert.match(await cliOk(stack, "backup list"), /backup:\d{8}T/);
        await stack.upped("--refresh");
        await loseAllVolumes(stack);
        await restoreLatest(stack);
        await view.settled(1);
        assert.equal(await hashOfData(view), hash);
    });

    it("a change of commonAnnotations does not repeat the restore that is still requested", async () => {
        const clusterId = await view.clusterId();
        await cliOk(stack, "etcdctl -- put newer kept");
        // The recreated Job has a container for recoverStore.
        const recoverStore = { name: "other", s3: bucket.backup.s3 };
        await stack.configureAll({ commonAnnotations: { [ANNOTATION]: "Storage team" }, recoverStore });
        await stack.upped();
        await view.settled(1);
        assert.equal(await view.clusterId(), clusterId);
        assert.match(await cliOk(stack, "etcdctl -- get newer"), /kept/);
        const annotations = (object: string) => stack.kubectl("get", object, "-o", "jsonpath={.metadata.annotations}");
        assert.match(await annotations(`pod/${stack.name}-0`), /Storage team/);
        assert.match(await annotations(`configmap/${stack.name}-formation`), /Platform team/);
        const { checklist } = JSON.parse(await cliOk(stack, "doctor -o json")) as { checklist: string[] };
        for (const command of checklist.flatMap((item) => item.split("commonAnnotations: ").slice(1))) {
            await exits(0, stack, command);
        }
        for (const name of ["formation", "backup"]) {
            assert.match(await annotations(`configmap/${stack.name}-${name}`), /Storage team/);
        }
    });

    it("the Jobs of a storage migration and of a TLS migration run", async () => {
        await stack.unset("recoverSnapshot");
        await stack.unset("recoverFrom");
        await stack.configure({ replicas: 3 });
        await stack.upped();
        await makeClusterAdmin(stack.namespace);
        await cliOk(stack, "migrate storage --size 900Mi --yes");
        assert.equal(await hashOfData(view), hash);

        // Only the Job's script reports a missing Secret, and that saves three restarts.
        const tlsMigration = { stage: "prepare", from: "generated" };
        await stack.configureAll({ tls: "secret", tlsSecret: "missing", tlsMigration });
        assert.match((await stack.up()).text, /Secret missing does not exist, or has no PEM data/);
        assert.doesNotMatch(await refusedIn(stack.namespace), /breaks the rule/);
        await stack.remove();
    });

    it("etcd-cluster check passes", async () => {
        stack = await EtcdStack.create();
        const flags = Object.entries(COMPLIANT).map(
            ([key, value]) => `--set ${key}=${quoted(typeof value === "string" ? value : JSON.stringify(value))}`,
        );
        const isBound = async () => /etcd-check-/.test(await kubectl("get", "namespaces", "--selector", LABEL));
        const check = `etcd-cluster check --context local --kubeconfig "$TEST_KUBECONFIG" ${flags.join(" ")}`;
        await Promise.all([
            exits(0, stack, `cd "$TEST_WORK" && ${check}`),
            waitFor("the policies to cover the check's namespace", isBound, { interval: 2000 }),
        ]);
    });

    it("every kind of pod was admitted", () => {
        assert.deepEqual([...admitted].sort(), [...RESERVED_CONTAINERS].sort());
    });
});
