/** Versions of everything that is not an npm package; part of every path in the cache, so a new pin is a new tool. */
import * as fs from "fs";
import * as path from "path";

/** The version of a module that the go.mod of a folder here requires. */
function required(folder: string, module: string): string {
    const text = fs.readFileSync(path.join(__dirname, folder, "go.mod"), "utf8");
    const version = new RegExp(`\\s${module} v(\\S+)`).exec(text)?.[1];
    if (!version) {
        throw new Error(`${folder}/go.mod does not require ${module}`);
    }
    return version;
}

export const PULUMI = "3.259.0";
export const PULUMI_YAML = "1.36.0";
/** Whose kubectl the program takes by default. */
export const KUBECTL = "1.34.4";
/** `TEST_KUBERNETES` names another one, to try the program on. */
export const KUBERNETES = process.env.TEST_KUBERNETES ?? KUBECTL;
export const ETCD = "3.6.16";
/**
 * One version of each other minor that the project supports, for the upgrade from the oldest to the newest, and the version of its Go
 * module. Those of 3.4 have no version of their own: this is the newest that the module proxy serves. It is older than what users may
 * run, so it is an image without a version in its tag.
 */
export const OTHER_ETCDS: Record<string, string> = {
    "3.4.31": "v0.5.0-alpha.5.0.20240320135013-950cd5fbe6ca",
    "3.5.35": "v3.5.35",
    "3.7.3": "v3.7.3",
};
/** What StatefulSets made by hand ran years ago; too old to be supported, and tried only to be taken over. */
export const ADOPTED_ETCD = required("etcd-3.3", "github.com/coreos/etcd").replace("+incompatible", "");
export const NEWEST_ETCD = Object.keys(OTHER_ETCDS).sort().at(-1)!;
export const COREDNS = required("addons", "github.com/coredns/coredns");
/** The client of the store in which backups are kept. */
export const RCLONE = required("rclone", "github.com/rclone/rclone");
/** A real S3 server, for tests. */
export const VERSITYGW = "1.8.0";
/** etcd's own load generator, of the newest version that is published with it. */
export const BENCHMARK = "3.6.14";
/** Azure's storage, for a drill. */
export const AZURITE = "3.37.0";
/** Enforces NetworkPolicies, which the network of a local cluster does not do by itself. */
export const KUBE_NETWORK_POLICIES = required("addons", "sigs.k8s.io/kube-network-policies");
/** cert-manager's definitions of custom resources, for tests; cert-manager itself does not run there. */
export const CERT_MANAGER = "1.21.2";
/** The Prometheus operator's definitions, likewise; what it makes of them is played by a test. */
export const PROMETHEUS_OPERATOR = "0.85.0";

/** Least CLI on PATH that is used as it is: the first that remembers values (`Stash`). */
export const LEAST_PULUMI = "3.208.0";
