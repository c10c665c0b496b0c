/**
 * The versions of everything except npm packages. Cache paths include the version, so a new pin installs a new tool.
 */
import * as fs from "fs";
import * as path from "path";

/** The version of `module` that the go.mod in a subdirectory requires. */
function required(directory: string, module: string): string {
    const text = fs.readFileSync(path.join(__dirname, directory, "go.mod"), "utf8");
    const version = new RegExp(`\\s${module} v(\\S+)`).exec(text)?.[1];
    if (!version) {
        throw new Error(`${directory}/go.mod does not require ${module}`);
    }
    return version;
}

/** Also the oldest CLI that docs/production.md and components/PulumiPlugin.yaml allow. */
export const PULUMI = "3.280.0";
export const PULUMI_YAML = "1.41.1";
/** For kind. It must be within one minor version of kind's default Kubernetes. */
export const KUBECTL = "1.37.4";
/** A version that releases.ts has binaries of. `TEST_KUBERNETES` selects another one to test on. */
export const KUBERNETES = process.env.TEST_KUBERNETES ?? "1.34.3";
export const ETCD = "3.7.5";
/**
 * One release of each other supported minor version, with the version of its Go module, for the upgrade from the oldest
 * to the newest. etcd 3.4 has only pseudo-versions, and this is the newest that the module proxy serves. It is older
 * than the program allows, so its image tag contains no patch version.
 */
export const OTHER_ETCDS: Record<string, string> = {
    "3.4.31": "v0.5.0-alpha.5.0.20240320135013-950cd5fbe6ca",
    "3.5.37": "v3.5.37",
    "3.6.18": "v3.6.18",
};
/** An unsupported version that old plain-YAML StatefulSets run. Used only to test adoption. */
export const ADOPTED_ETCD = required("etcd-3.3", "github.com/coreos/etcd").replace("+incompatible", "");
/** The versions in releases 10.1, 11.3 and 12.0 of the Bitnami chart. Used only to test `migrate from`. */
export const CHART_ETCDS = ["3.5.14", "3.5.21", "3.6.4"];
/** The minor version before the default. */
export const PREVIOUS_ETCD = Object.keys(OTHER_ETCDS).sort().at(-1)!;
/** The version of the default toolbox image. */
export const BUSYBOX = "1.37.0";
export const COREDNS = required("addons", "github.com/coredns/coredns");
/** The client for the backup store. */
export const RCLONE = required("rclone", "github.com/rclone/rclone");
/** A real S3 server, for tests. */
export const VERSITYGW = "1.8.0";
/** etcd's load generator, from the newest release that publishes it. */
export const BENCHMARK = "3.6.14";
export const KIND = "0.34.0";
export const SHELLCHECK = "0.11.0";
export const PROMTOOL = "2.53.3";
export const ACTIONLINT = "1.7.12";
/** The Azure Storage emulator, for a drill. */
export const AZURITE = "3.38.0";
/** Enforces NetworkPolicies, which the local cluster's network plugin does not. */
export const KUBE_NETWORK_POLICIES = required("addons", "sigs.k8s.io/kube-network-policies");
/** Tests use only cert-manager's CRDs. cert-manager itself does not run in them. */
export const CERT_MANAGER = "1.21.2";
/** Tests use only the Prometheus operator's CRDs, and simulate the operator. */
export const PROMETHEUS_OPERATOR = "0.85.0";
