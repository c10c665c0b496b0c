// The component as a library, with an explicit provider: the example that creates everything in one program, and the checks
// that ask the API server. A test deploys as a cluster admin only if its namespace does not exist beforehand.
import assert from "node:assert/strict";
import { randomBytes } from "crypto";
import * as fs from "fs";

import * as k8s from "@pulumi/kubernetes";

import { EtcdCluster, type EtcdClusterArgs } from "../../../components";
import { SCOPES_REFUSAL } from "../../support/admission-texts";
import { Bucket } from "../../support/bucket";
import { TestStack, type Outcome, type Program } from "../../support/e2e/engine";
import { kubectl, testKubeconfig } from "../../support/e2e/kubectl";
import { createTeam } from "../../support/e2e/team";
import { waitFor } from "../../support/shell/wait";

const NAME = "infra-etcd-cluster";
const EXAMPLE = require.resolve("../../../examples/one-program");

/** Without the checks, a refused Job fails after 30 minutes. */
const EARLY_SECONDS = 150;

const example: Program = () => {
    delete require.cache[EXAMPLE];
    // eslint-disable-next-line @typescript-eslint/no-require-imports -- every update must evaluate the module again
    return { ...(require(EXAMPLE) as Record<string, unknown>) };
};

const texts = ({ messages }: Outcome, severity: string) =>
    messages.filter((each) => each.severity === severity && !each.ephemeral).map(({ text }) => text);

/** The warnings, without the engine's note about the stand-in providers. */
const warnings = (outcome: Outcome) => texts(outcome, "warning").filter((text) => !text.includes("from $PATH"));

/** The errors, without the engine's closing line. */
const errors = (outcome: Outcome) =>
    texts(outcome, "error").filter((text) => !/update failed\s*(<.*>)?\s*$/.test(text));

/** What the user reads. `Outcome.text` also has megabytes of debug messages. */
const shown = (outcome: Outcome) => [...warnings(outcome), ...errors(outcome)].join("\n") || outcome.text.slice(-2000);

const changes = ({ steps }: Outcome) => steps.filter(({ op }) => op !== "same").map(({ op, name }) => `${op} ${name}`);

/** Runs `up`, which must fail early. */
async function refusedUp(stack: TestStack): Promise<Outcome> {
    const start = performance.now();
    const outcome = await stack.up();
    const seconds = Math.round((performance.now() - start) / 1000);
    console.log(`      refused after ${seconds} s`);
    assert.ok(!outcome.ok && seconds < EARLY_SECONDS, `${seconds} s: ${shown(outcome)}`);
    return outcome;
}

async function upped(stack: TestStack): Promise<Outcome> {
    const outcome = await stack.up();
    assert.ok(outcome.ok, shown(outcome));
    return outcome;
}

describe("a program that uses the component", () => {
    let namespace: string;
    let kubeconfig: string;
    let stack: TestStack | undefined;
    const inNamespace = (...args: string[]) => kubectl("--namespace", namespace, ...args);
    const get = (object: string, field: string) => inNamespace("get", object, "-o", `jsonpath={${field}}`);

    beforeEach(() => {
        namespace = `library-${randomBytes(4).toString("hex")}`;
        kubeconfig = testKubeconfig();
    });
    afterEach(async () => {
        stack?.remove();
        await kubectl("delete", "namespace", namespace, "--wait=false", "--ignore-not-found");
    });

    const program =
        (more: EtcdClusterArgs): Program =>
        () => {
            const provider = new k8s.Provider("explicit", { kubeconfig: fs.readFileSync(kubeconfig, "utf8") });
            new EtcdCluster("etcd", { namespace, replicas: 1, tls: "off", ...more }, { providers: [provider] });
        };

    /** The default provider's context does not exist, so a check can work only through the explicit provider. */
    const create = (more: EtcdClusterArgs) =>
        TestStack.create(program(more), { config: { "kubernetes:context": "nowhere" } });

    it("creates the namespace and the store's Secret beside the cluster, as examples/one-program does", async () => {
        await Bucket.with(async ({ keys, backup }) => {
            const { bucket, endpoint } = backup.s3 as Record<"bucket" | "endpoint", string>;
            const config = { context: "local", namespace, replicas: "1", bucket, endpoint };
            stack = await TestStack.create(example, {
                config: { ...config, accessKeyId: keys.id, secretAccessKey: keys.secret },
            });
            const preview = await stack.preview();
            assert.ok(preview.ok, shown(preview));
            assert.deepEqual(warnings(preview), []);

            const up = await upped(stack);
            assert.deepEqual(changes(up).sort(), changes(preview).sort());
            assert.equal(up.outputs.endpoint!.value, `https://${NAME}-client.${namespace}.svc.cluster.local:2379`);
            assert.match(String(up.outputs.backups!.value), new RegExp(`${bucket}/${NAME}`));
            assert.equal(await get(`job/${NAME}-backup-check`, ".status.succeeded"), "1");
            assert.equal(
                await get(`pod/${NAME}-0`, ".metadata.labels.example\\.org/namespace-uid"),
                await get(`namespace/${namespace}`, ".metadata.uid"),
            );
            assert.ok(!stack.stateFile().includes(keys.secret));

            const again = await stack.preview();
            assert.ok(again.ok, shown(again));
            assert.deepEqual(changes(again), []);
        });
    });

    it("keeps a protected cluster whole in pulumi destroy --exclude-protected", async () => {
        const env = { KUBECONFIG: await createTeam(namespace) };
        const args = { namespace, replicas: 1, defragmentation: "@yearly", clients: { orders: { admin: true } } };
        stack = await TestStack.create(() => void new EtcdCluster("etcd", args, { protect: true }), { env });
        await upped(stack);
        const objects = () => inNamespace("get", "service,secret,configmap,cronjob,role,statefulset", "-o", "name");
        const before = await objects();
        const destroyed = await stack.destroy({ excludeProtected: true });
        assert.ok(destroyed.ok, shown(destroyed));
        assert.equal(await objects(), before);
    });

    it("gets one error if its namespace does not exist", async () => {
        stack = await create({});
        const preview = await stack.preview();
        assert.ok(preview.ok, shown(preview));
        assert.match(warnings(preview).join(), new RegExp(`Namespace ${namespace} does not exist`));

        const refused = await refusedUp(stack);
        assert.equal(errors(refused).length, 1, shown(refused));
        assert.match(
            errors(refused)[0]!,
            new RegExp(`nothing was created: [^]*kubectl .*create namespace ${namespace}`),
        );
        assert.deepEqual(changes(refused), ["create explicit", "create etcd"]);
    });

    it("fails early on a priority class that GKE would refuse, and keeps the members' template", async () => {
        const critical = { priorityClassName: "system-cluster-critical" };
        kubeconfig = await createTeam(namespace);
        stack = await create(critical);
        // The first attempt creates the Job, and the second replaces it.
        for (const attempt of ["first", "second"]) {
            const text = shown(await refusedUp(stack));
            assert.ok(text.includes(`pod of the Job ${NAME}-rollout: ${SCOPES_REFUSAL}`), `${attempt}: ${text}`);
        }
        stack.program = program({});
        await upped(stack);
        const template = await get(`statefulset/${NAME}`, ".spec.template");

        stack.program = program(critical);
        const text = shown(await refusedUp(stack));
        assert.ok(text.includes(`no member was stopped: Kubernetes refuses the members' pod: ${SCOPES_REFUSAL}`), text);
        assert.equal(await get(`statefulset/${NAME}`, ".spec.template"), template);

        const evicted = await get(`pod/${NAME}-0`, ".metadata.uid");
        await inNamespace("delete", "pod", `${NAME}-0`);
        const isBack = async () =>
            (await get(`pod/${NAME}-0`, ".metadata.uid")) !== evicted &&
            (await get(`pod/${NAME}-0`, '.status.conditions[?(@.type=="Ready")].status')) === "True";
        await waitFor("the member to return", isBack, { limit: 240, interval: 2000 });

        stack.program = program({});
        // The restore's template does not wait for the members, because it must also change while they have no quorum.
        const reverted = changes(await upped(stack)).filter((change) => !change.endsWith(" etcd-restore-template"));
        assert.deepEqual(reverted, []);
    });
});
