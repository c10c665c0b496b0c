// Installs and removes third-party CustomResourceDefinitions.
import * as path from "path";

import { kubectl, kubectlWith } from "./kubectl";
import { waitFor } from "../shell/wait";

/** The Prometheus operator's types that `monitoring` needs. Their directory is in `TEST_PROMETHEUS_OPERATOR`. */
export const PROMETHEUS_TYPES = ["podmonitors", "prometheusrules"].map((kind) => `${kind}.monitoring.coreos.com`);

/** Installs CRDs. Each of `types` is `plural.group`, and has a file named `group_plural.yaml` in the directory. */
export async function define(directory: string, types: string[]): Promise<void> {
    const files = types.flatMap((type) => {
        const [plural, ...group] = type.split(".");
        return ["-f", path.join(directory, `${group.join(".")}_${plural}.yaml`)];
    });
    await kubectl("apply", "--server-side", ...files);
    // As cert-manager's own manifests do, extend the role `admin` to the new types.
    const aggregate = "rbac.authorization.k8s.io/aggregate-to-admin";
    const rules = types.map((type) => ({
        apiGroups: [type.replace(/^\w+\./, "")],
        resources: [type.split(".")[0]],
        verbs: ["*"],
    }));
    const metadata = { name: `manage-${types[0]}`, labels: { [aggregate]: "true" } };
    const role = { apiVersion: "rbac.authorization.k8s.io/v1", kind: "ClusterRole", metadata, rules };
    await kubectlWith(JSON.stringify(role), "apply", "-f", "-");
    // Retry, because `kubectl wait` fails at once on a CRD that has no conditions yet.
    const established = async () => {
        await kubectl("wait", "--for=condition=Established", "--timeout=60s", ...types.map((type) => `crd/${type}`));
        // Discovery lists the kinds a moment later.
        await kubectl("get", types.join(), "--all-namespaces");
        return true;
    };
    await waitFor(`the definitions of ${types.join(", ")}`, established, { interval: 1000 });
}

/** Removes the CRDs and all their objects. */
export async function undefine(types: string[]): Promise<void> {
    await kubectl("delete", "crd", "--ignore-not-found", ...types);
}
