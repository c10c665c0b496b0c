// With NetworkPolicies enforced, a cluster bootstraps in a default-deny namespace and allows only the configured
// traffic.
import assert from "node:assert/strict";
import * as fs from "fs";
import * as path from "path";

import { kubectl, kubectlWith } from "../../support/e2e/kubectl";
import { changed, EtcdStack } from "../../support/e2e/stack";
import { enforcementUnavailable, withEnforcedPolicies } from "../../support/e2e/enforced-policies";
import { firstUp } from "../../support/e2e/first-up";
import { makeReachingPods, OPEN_PORT, reached, reachingPod, type Source } from "../../support/e2e/reaching-pods";
import { waitFor } from "../../support/shell/wait";

const DENY_ALL = {
    apiVersion: "networking.k8s.io/v1",
    kind: "NetworkPolicy",
    metadata: { name: "deny-all" },
    spec: { podSelector: {}, policyTypes: ["Ingress", "Egress"] },
};
const CLIENT = 2379;
const PEER = 2380;
const METRICS = 2381;
const API_SERVER = "kubernetes.default.svc 443";

describe("enforced network policies", () => {
    it("let a cluster bootstrap in a default-deny namespace, and admit only the configured sources", async function () {
        const reason = enforcementUnavailable();
        if (reason !== undefined) {
            console.log(`      did not run: ${reason}`);
            this.skip();
        }
        await withEnforcedPolicies(() =>
            EtcdStack.with({ replicas: 2 }, (stack) =>
                withNamespaces(stack, async (namespaces) => {
                    await bootstrapsUnderDefaultDeny(stack, namespaces);
                    const members = await addressesOf(stack);
                    await letsIn(stack, namespaces, members);
                    await letsOut(stack, namespaces, members);
                    await isOpened(stack, namespaces);
                }),
            ),
        );
    });
});

interface Namespaces {
    apps: string;
    monitoring: string;
    elsewhere: string;
}

/** The clients' namespace also denies all traffic except for the documented policy. The other two deny nothing. */
async function withNamespaces(stack: EtcdStack, work: (namespaces: Namespaces) => Promise<void>): Promise<void> {
    const of = (name: string) => `${stack.namespace}-${name}`;
    const namespaces = { apps: of("apps"), monitoring: of("monitoring"), elsewhere: of("elsewhere") };
    const all = Object.values(namespaces);
    try {
        for (const namespace of all) {
            await kubectl("create", "namespace", namespace);
        }
        for (const namespace of [stack.namespace, namespaces.apps]) {
            await kubectlWith(JSON.stringify(DENY_ALL), "--namespace", namespace, "apply", "-f", "-");
        }
        await kubectlWith(documented(stack.namespace), "--namespace", namespaces.apps, "apply", "-f", "-");
        await makeReachingPods([stack.namespace, ...all]);
        await work(namespaces);
    } finally {
        await kubectl("delete", "namespace", ...all, "--ignore-not-found", "--wait=false");
    }
}

/** The NetworkPolicy that docs/production.md links to. */
function documented(namespace: string): string {
    const text = fs.readFileSync(path.join(__dirname, "../../../examples/client-egress-policy.yaml"), "utf8");
    return text.replaceAll("NAMESPACE", namespace);
}

/** The program's own policies must allow the members, the rollout Job, DNS and the API server. */
async function bootstrapsUnderDefaultDeny(stack: EtcdStack, { apps, monitoring }: Namespaces): Promise<void> {
    await becomes(
        "an unrelated pod in the members' namespace",
        reachingPod(stack.namespace),
        [API_SERVER, "10.96.0.1 443"],
        [],
    );
    await becomes("an unrelated pod in another namespace", reachingPod(monitoring), [API_SERVER], [API_SERVER]);
    await stack.configureAll({ egress: "restricted", clientNamespaces: [apps], monitoringNamespace: monitoring });
    await firstUp(stack, 2);
}

/** Consecutive checks that must agree, because a slow connection looks like a dropped one. */
const CHECKS = 3;

/** Waits until the source reaches exactly the expected targets in several consecutive checks. */
async function becomes(what: string, source: Source, targets: string[], expected: string[]): Promise<void> {
    let agreed = 0;
    const right = async () => {
        const found = await reached(source, targets);
        agreed = JSON.stringify(found) === JSON.stringify(expected) ? agreed + 1 : 0;
        assert.deepEqual(found, expected);
        return agreed === CHECKS;
    };
    await waitFor(`${what} to reach ${expected.join(", ") || "nothing"} of ${targets.join(", ")}`, right);
}

async function addressesOf(stack: EtcdStack): Promise<string[]> {
    const addresses = await stack.kubectl(
        ...["get", "pod", "--selector", "app=etcd", "-o", "jsonpath={.items[*].status.podIP}"],
    );
    return addresses.split(" ");
}

async function letsIn(stack: EtcdStack, namespaces: Namespaces, members: string[]): Promise<void> {
    const on = (port: number) => members.map((address) => `${address} ${port}`);
    const service = `${stack.name}-client.${stack.namespace}.svc ${CLIENT}`;
    const all = [service, ...on(CLIENT), ...on(PEER), ...on(METRICS)];
    await becomes("a client", reachingPod(namespaces.apps), all, [service, ...on(CLIENT)]);
    await becomes("monitoring", reachingPod(namespaces.monitoring), all, on(METRICS));
    await becomes("an unrelated pod in another namespace", reachingPod(namespaces.elsewhere), all, []);
    await becomes("an unrelated pod in the members' namespace", reachingPod(stack.namespace), all, []);
    const member = memberOf(stack);
    await becomes("a member", member, [...on(CLIENT), ...on(PEER), ...on(METRICS)], all.slice(1));
}

const memberOf = ({ namespace, name }: EtcdStack): Source => ({
    namespace,
    pod: `${name}-0`,
    busybox: "/toolbox/busybox",
});

async function letsOut(stack: EtcdStack, { monitoring, elsewhere }: Namespaces, members: string[]): Promise<void> {
    const address = await kubectl(
        ...["--namespace", elsewhere, "get", "pod", "reaching", "-o", "jsonpath={.status.podIP}"],
    );
    const stranger = `${address} ${OPEN_PORT}`;
    await becomes("monitoring", reachingPod(monitoring), [stranger], [stranger]);
    await becomes("a member", memberOf(stack), [API_SERVER, stranger], [API_SERVER]);
    // Allow the API server by address instead of by port.
    const [api] = (
        await kubectl("get", "endpoints", "kubernetes", "-o", "jsonpath={.subsets[*].addresses[*].ip}")
    ).split(" ");
    await stack.configureAll({ apiServerCidrs: ["192.0.2.0/24"] });
    assert.deepEqual(changed(await stack.upped()), { update: 1 });
    await becomes("a member", memberOf(stack), [API_SERVER, `${members[1]} ${PEER}`], [`${members[1]} ${PEER}`]);
    await stack.configureAll({ apiServerCidrs: [`${api}/32`] });
    assert.deepEqual(changed(await stack.upped()), { update: 1 });
    await becomes("a member", memberOf(stack), [API_SERVER, stranger], [API_SERVER]);
}

/** Without the program's egress policy, the namespace's deny-all policy blocks the members' egress. */
async function isOpened(stack: EtcdStack, { apps }: Namespaces): Promise<void> {
    await stack.unset("apiServerCidrs");
    await stack.configure({ egress: "open" });
    assert.deepEqual(changed(await stack.upped()), { delete: 1 });
    await becomes("a member", memberOf(stack), [API_SERVER], []);
    // The ingress policy is unaffected.
    const service = `${stack.name}-client.${stack.namespace}.svc ${CLIENT}`;
    await becomes("a client", reachingPod(apps), [service], [service]);
}
