// RBAC as the API server reports it: apart from Kubernetes' defaults, the two service accounts have exactly the
// permissions that the scripts use. An extra permission fails these tests, whichever object grants it.
import assert from "node:assert/strict";

import { registeredObjects } from "../support/registered-objects";
import { environment } from "../support/shell/environment";

const NAMESPACE = "access";
const NAME = "etcd";
const PODS = Array.from({ length: 9 }, (_, ordinal) => `${NAME}-${ordinal}`);

interface Rule {
    verbs: string[];
    apiGroups?: string[];
    resources?: string[];
    resourceNames?: string[];
    nonResourceURLs?: string[];
}

/** Expands a rule into single permissions: "verb resource.group name". */
function permissionsIn({
    verbs,
    apiGroups = [],
    resources = [],
    resourceNames = [],
    nonResourceURLs = [],
}: Rule): string[] {
    const kinds = resources.flatMap((each) => apiGroups.map((group) => (group ? `${each}.${group}` : each)));
    const names = resourceNames.length > 0 ? resourceNames : ["*"];
    const objects = [...kinds.flatMap((kind) => names.map((name) => `${kind} ${name}`)), ...nonResourceURLs];
    return verbs.flatMap((verb) => objects.map((object) => `${verb} ${object}`));
}

describe("the component's service accounts", () => {
    const kubectl = (args: string[], input?: string) => environment().api.kubectl(args, input);

    /** What `kubectl auth can-i --list` prints, as data. */
    async function permissionsOf(account: string, namespace: string): Promise<string[]> {
        const review = {
            apiVersion: "authorization.k8s.io/v1",
            kind: "SelfSubjectRulesReview",
            spec: { namespace },
        };
        const as = [`--as=system:serviceaccount:${NAMESPACE}:${account}`];
        const groups = ["system:serviceaccounts", `system:serviceaccounts:${NAMESPACE}`, "system:authenticated"];
        const who = [...as, ...groups.map((group) => `--as-group=${group}`)];
        // kubectl's validation lists types that these accounts may not list.
        const answer = await kubectl(
            ["create", "--validate=false", ...who, "-o", "json", "-f", "-"],
            JSON.stringify(review),
        );
        const { status } = JSON.parse(answer) as {
            status: { resourceRules: Rule[]; nonResourceRules: Rule[]; incomplete: boolean };
        };
        assert.equal(status.incomplete, false);
        return [...new Set([...status.resourceRules, ...status.nonResourceRules].flatMap(permissionsIn))].sort();
    }

    /** The permissions that an account has in addition to those of an account without bindings. */
    async function granted(account: string, namespace = NAMESPACE): Promise<string[]> {
        const everybody = await permissionsOf("nobody", namespace);
        assert.ok(everybody.length > 0);
        return (await permissionsOf(account, namespace)).filter((right) => !everybody.includes(right));
    }

    before(async () => {
        const objects = await registeredObjects({ name: NAME, namespace: NAMESPACE });
        const rights = objects.filter(({ kind }) => /Role|RoleBinding|ServiceAccount/.test(String(kind)));
        // Three for each account, and the Role of the restore's template, which nobody has.
        assert.equal(rights.length, 7);
        const namespaces = [NAMESPACE, "elsewhere"].map((name) => ({
            apiVersion: "v1",
            kind: "Namespace",
            metadata: { name },
        }));
        const list = { apiVersion: "v1", kind: "List", items: [...namespaces, ...rights] };
        await kubectl(["apply", "--server-side", "-f", "-"], JSON.stringify(list));
    });

    it("let a member read its StatefulSet, the request ConfigMap and the PVCs, and patch the cluster-state ConfigMap", async () => {
        assert.deepEqual(await granted(NAME), [
            `get configmaps ${NAME}-formation`,
            `get configmaps ${NAME}-recovery`,
            `get configmaps ${NAME}-recovery-command`,
            ...PODS.map((pod) => `get persistentvolumeclaims datadir-${pod}`),
            `get statefulsets.apps ${NAME}`,
            `patch configmaps ${NAME}-formation`,
        ]);
    });

    it("let the rollout read the cluster's objects, patch the cluster state, delete member pods by name, end its own Job, and write events", async () => {
        const pods = PODS.flatMap((name) => [
            `create pods/eviction ${name}`,
            `delete pods ${name}`,
            `get pods ${name}`,
            ...["get", "patch"].map((verb) => `${verb} persistentvolumeclaims datadir-${name}`),
        ]);
        assert.deepEqual(
            await granted(`${NAME}-rollout`),
            [
                ...pods,
                "get controllerrevisions.apps *",
                ...["list", "create", "update"].map((verb) => `${verb} events *`),
                ...["get", "patch"].map((verb) => `${verb} jobs.batch ${NAME}-rollout`),
                ...["get", "patch"].map((verb) => `${verb} configmaps ${NAME}-formation`),
                `get configmaps ${NAME}-recovery`,
                `get configmaps ${NAME}-recovery-command`,
                `get statefulsets.apps ${NAME}`,
            ].sort(),
        );
    });

    it("grant nothing in other namespaces", async () => {
        for (const account of [NAME, `${NAME}-rollout`]) {
            assert.deepEqual(await granted(account, "elsewhere"), []);
        }
    });
});
