// A team's share of a Kubernetes cluster: a namespace that admits only restricted pods, and an account with a role in it.
import * as fs from "fs";
import * as path from "path";

import { CHECKOUT } from "../../../tools/support/paths";
import { kubectl, kubectlWith, testKubeconfig } from "./kubectl";

/** The built-in role, or the published one of examples/deployer-role.yaml. */
export type DeployerRole = "admin" | "etcd-deployer";

const ACCOUNT = "deployer";

const binding = (kind: string, namespace: string, roleKind: string, role: string) => ({
    apiVersion: "rbac.authorization.k8s.io/v1",
    kind,
    metadata: { name: `${namespace}-${ACCOUNT}` },
    roleRef: { apiGroup: "rbac.authorization.k8s.io", kind: roleKind, name: role },
    subjects: [{ kind: "ServiceAccount", name: ACCOUNT, namespace }],
});

const apply = (namespace: string, ...items: object[]) =>
    kubectlWith(JSON.stringify({ apiVersion: "v1", kind: "List", items }), "-n", namespace, "apply", "-f", "-");

/** Creates the namespace and the account, and returns the path of the account's kubeconfig. */
export async function createTeam(
    namespace: string,
    role: DeployerRole = "admin",
    file = path.join(process.env.TEST_WORK!, `${namespace}.kubeconfig`),
): Promise<string> {
    const labels = { "pod-security.kubernetes.io/enforce": "restricted" };
    await apply(
        namespace,
        { apiVersion: "v1", kind: "Namespace", metadata: { name: namespace, labels } },
        { apiVersion: "v1", kind: "ServiceAccount", metadata: { name: ACCOUNT } },
        binding("RoleBinding", namespace, role === "admin" ? "ClusterRole" : "Role", role),
    );
    if (role !== "admin") {
        await kubectl("-n", namespace, "apply", "-f", path.join(CHECKOUT, "examples/deployer-role.yaml"));
    }
    const token = await kubectl("-n", namespace, "create", "token", ACCOUNT, "--duration=24h");
    const config = JSON.parse(fs.readFileSync(testKubeconfig(), "utf8"));
    config.users[0].user = { token };
    fs.writeFileSync(file, JSON.stringify(config), { mode: 0o600 });
    return file;
}

/** For a storage migration, which creates a ClusterRole. */
export const makeClusterAdmin = (namespace: string) =>
    apply(namespace, binding("ClusterRoleBinding", namespace, "ClusterRole", "cluster-admin"));
