/**
 * How to recognise each program on PATH, and how to build it from published Go modules. Go's checksum database
 * guarantees that a pinned version is always the same source.
 */
import * as path from "path";

import { CHECKOUT } from "../support/paths";
import { hashOfSource } from "./checkout";
import {
    ACTIONLINT,
    ADOPTED_ETCD,
    CHART_ETCDS,
    BENCHMARK,
    COREDNS,
    ETCD,
    KIND,
    KUBE_NETWORK_POLICIES,
    KUBECTL,
    KUBERNETES,
    OTHER_ETCDS,
    PROMTOOL,
    PULUMI,
    PULUMI_YAML,
    RCLONE,
    SHELLCHECK,
    VERSITYGW,
} from "./pins";

export interface Recipe {
    /** The version to build. For the project's own programs, a hash of their source. */
    version: string;
    /** The Go package of each program that the build produces. */
    programs: Record<string, string>;
    /** The arguments that print the version of a program on PATH. Without them, PATH is not searched. */
    versionArgs?: string[];
    /** Whether the printed version is suitable. */
    accepts?: (printed: string) => boolean;
    /** The suitable versions, for messages. Defaults to `version`. */
    needs?: string;
    /** The modules to require. They determine the versions of their dependencies. */
    modules: string[];
    /** Values for the linker's -X. */
    values?: Record<string, string>;
    /** A source directory in the checkout. It is built in place, with its committed go.sum. */
    source?: string;
    /** Build from a copy of the module's source tree, with its local `replace` directives rewritten. */
    unpack?: boolean;
    /** It is never built. Without a download, it comes from the system's packages. */
    isPackaged?: boolean;
}

/** Whether version `a` is at least `b`, compared numerically. */
export function atLeast(a: string, b: string): boolean {
    const [x, y] = [a, b].map((text) => text.split(".").map(Number));
    const differs = x!.findIndex((part, index) => part !== y![index]);
    return differs < 0 || x![differs]! > y![differs]!;
}

const mentions = (version: string) => (printed: string) =>
    new RegExp(`(^|[^0-9.])v?${version.replace(/\./g, "\\.")}([^0-9.]|$)`, "m").test(printed);

const CHECKER = path.join(CHECKOUT, "tests/chaos/faults/judge");
/** The load of a service registry, for a benchmark. */
const REGISTRY = path.join(CHECKOUT, "tests/bench/registry");
/**
 * rclone's own main package includes about seventy backends and takes minutes to build. This one has only what backups
 * use.
 */
const RCLONE_SOURCE = path.join(__dirname, "rclone");
/** The cluster add-ons share one module, so that they compile against one version of the Kubernetes client. */
const ADDONS = path.join(__dirname, "addons");
/** etcd 3.3 predates Go modules, so a go.mod here pins dependency versions from that time. */
const ETCD_3_3 = path.join(__dirname, "etcd-3.3");
const RESIDENT_KUBECTL = path.join(CHECKOUT, "tests/support/kubectl");
/** Generates the component's Go and Python SDKs. */
const SDK = path.join(__dirname, "sdk");
const COMPONENT = "k8s.io/component-base/version";

function kubernetes(version: string, programs: string[]): Recipe {
    const [major, minor] = version.split(".");
    return {
        version,
        programs: Object.fromEntries(programs.map((name) => [name, `./cmd/${name}`])),
        versionArgs: ["--version"],
        accepts: mentions(version),
        modules: [`k8s.io/kubernetes@v${version}`],
        unpack: true,
        values: {
            [`${COMPONENT}.gitVersion`]: `v${version}`,
            [`${COMPONENT}.gitMajor`]: major!,
            [`${COMPONENT}.gitMinor`]: minor!,
        },
    };
}

const packaged = (program: string, version: string, accepted: RegExp): Recipe => ({
    version,
    programs: { [program]: program },
    versionArgs: ["--version"],
    accepts: (printed) => accepted.test(printed),
    modules: [],
    isPackaged: true,
});

/** The recipe for one program of the add-ons module. */
function addon(version: string, program: string, main: string): Recipe {
    return {
        get version() {
            return `${version}-${hashOfSource(ADDONS)}`;
        },
        programs: { [program]: main },
        source: ADDONS,
        modules: [],
    };
}

export const RECIPES: Record<string, Recipe> = {
    pulumi: {
        version: PULUMI,
        programs: { pulumi: "github.com/pulumi/pulumi/pkg/v3/cmd/pulumi" },
        versionArgs: ["version"],
        accepts: (printed) => atLeast(/v(\d+\.\d+\.\d+)/.exec(printed)?.[1] ?? "0.0.0", PULUMI),
        needs: `${PULUMI} or later`,
        modules: [`github.com/pulumi/pulumi/pkg/v3/cmd/pulumi@v${PULUMI}`],
        values: { "github.com/pulumi/pulumi/sdk/v3/go/common/version.Version": `v${PULUMI}` },
    },
    // The YAML language host is released with the CLI but is a separate module.
    "pulumi-yaml": {
        version: PULUMI_YAML,
        programs: { "pulumi-language-yaml": "github.com/pulumi/pulumi-yaml/cmd/pulumi-language-yaml" },
        modules: [`github.com/pulumi/pulumi-yaml/cmd/pulumi-language-yaml@v${PULUMI_YAML}`],
    },
    "package-sdk": {
        get version() {
            return hashOfSource(SDK);
        },
        programs: { "package-sdk": "package-sdk" },
        source: SDK,
        modules: [],
    },
    etcd: {
        version: ETCD,
        programs: { etcd: "go.etcd.io/etcd/server/v3" },
        versionArgs: ["--version"],
        accepts: mentions(ETCD),
        modules: [`go.etcd.io/etcd/server/v3@v${ETCD}`],
    },
    etcdctl: {
        version: ETCD,
        programs: { etcdctl: "go.etcd.io/etcd/etcdctl/v3" },
        versionArgs: ["version"],
        accepts: mentions(ETCD),
        modules: [`go.etcd.io/etcd/etcdctl/v3@v${ETCD}`],
    },
    etcdutl: {
        version: ETCD,
        programs: { etcdutl: "go.etcd.io/etcd/etcdutl/v3" },
        versionArgs: ["version"],
        accepts: mentions(ETCD),
        modules: [`go.etcd.io/etcd/etcdutl/v3@v${ETCD}`],
    },
    kubernetes: kubernetes(KUBERNETES, [
        "kubectl",
        "kube-apiserver",
        "kube-controller-manager",
        "kube-scheduler",
        "kubelet",
        "kube-proxy",
    ]),
    kubectl: kubernetes(KUBECTL, ["kubectl"]),
    kind: {
        version: KIND,
        programs: { kind: "sigs.k8s.io/kind" },
        versionArgs: ["version"],
        accepts: mentions(KIND),
        modules: [`sigs.k8s.io/kind@v${KIND}`],
    },
    shellcheck: packaged("shellcheck", SHELLCHECK, /version: 0\.(9|10|11)\./),
    promtool: packaged("promtool", PROMTOOL, /version 2\./),
    "resident-kubectl": {
        get version() {
            return hashOfSource(RESIDENT_KUBECTL);
        },
        programs: { "resident-kubectl": "resident-kubectl", "ask-kubectl": "resident-kubectl/ask-kubectl" },
        source: RESIDENT_KUBECTL,
        modules: [],
    },
    coredns: {
        ...addon(COREDNS, "coredns", "addons/coredns"),
        versionArgs: ["-version"],
        accepts: mentions(COREDNS),
        needs: COREDNS,
    },
    rclone: {
        get version() {
            return `${RCLONE}-${hashOfSource(RCLONE_SOURCE)}`;
        },
        programs: { rclone: "rclone" },
        versionArgs: ["version"],
        accepts: mentions(RCLONE),
        needs: RCLONE,
        source: RCLONE_SOURCE,
        modules: [],
        values: { "github.com/rclone/rclone/fs.Version": `v${RCLONE}` },
    },
    // A build from the module prints no version.
    versitygw: {
        version: VERSITYGW,
        programs: { versitygw: "github.com/versity/versitygw/cmd/versitygw" },
        modules: [`github.com/versity/versitygw/cmd/versitygw@v${VERSITYGW}`],
    },
    benchmark: {
        version: BENCHMARK,
        programs: { benchmark: "go.etcd.io/etcd/v3/tools/benchmark" },
        modules: [`go.etcd.io/etcd/v3/tools/benchmark@v${BENCHMARK}`],
    },
    actionlint: {
        version: ACTIONLINT,
        programs: { actionlint: "github.com/rhysd/actionlint/cmd/actionlint" },
        versionArgs: ["-version"],
        accepts: mentions(ACTIONLINT),
        modules: [`github.com/rhysd/actionlint/cmd/actionlint@v${ACTIONLINT}`],
    },
    "volume-driver": addon("local", "volume-driver", "addons/volume-driver"),
    // It prints no usable version, so a copy on PATH cannot be checked.
    "kube-network-policies": addon(
        KUBE_NETWORK_POLICIES,
        "kube-network-policies",
        "sigs.k8s.io/kube-network-policies/cmd",
    ),
    registry: {
        get version() {
            return hashOfSource(REGISTRY);
        },
        programs: { registry: "registry" },
        source: REGISTRY,
        modules: [],
    },
    judge: {
        get version() {
            return hashOfSource(CHECKER);
        },
        programs: { judge: "judge" },
        source: CHECKER,
        modules: [],
    },
};

/** The other etcd versions. Each program has the version in its name. etcd 3.4 is a single module. */
for (const [version, moduleVersion] of Object.entries(OTHER_ETCDS)) {
    const packages = version.startsWith("3.4.")
        ? { etcd: "go.etcd.io/etcd", etcdctl: "go.etcd.io/etcd/etcdctl" }
        : {
              etcd: "go.etcd.io/etcd/server/v3",
              etcdctl: "go.etcd.io/etcd/etcdctl/v3",
              etcdutl: "go.etcd.io/etcd/etcdutl/v3",
          };
    RECIPES[otherEtcd(version)] = {
        version,
        programs: Object.fromEntries(
            Object.entries(packages).map(([program, each]) => [`${program}-${version}`, each]),
        ),
        modules: Object.values(packages).map((each) => `${each}@${moduleVersion}`),
    };
}

export const chartEtcd = (version: string): string => `chart-etcd-${version}`;

for (const version of CHART_ETCDS) {
    RECIPES[chartEtcd(version)] = {
        version,
        programs: { [`etcd-${version}`]: "go.etcd.io/etcd/server/v3" },
        modules: [`go.etcd.io/etcd/server/v3@v${version}`],
    };
}

RECIPES[otherEtcd(ADOPTED_ETCD)] = {
    get version() {
        return `${ADOPTED_ETCD}-${hashOfSource(ETCD_3_3)}`;
    },
    programs: {
        [`etcd-${ADOPTED_ETCD}`]: "github.com/coreos/etcd",
        [`etcdctl-${ADOPTED_ETCD}`]: "github.com/coreos/etcd/etcdctl",
    },
    source: ETCD_3_3,
    modules: [],
};

/** The name of the recipe for another minor version of etcd. */
export function otherEtcd(version: string): string {
    return `etcd-of-${version.split(".").slice(0, 2).join(".")}`;
}

/** kubectl prints its version with a subcommand. The other Kubernetes programs use a flag. */
export function versionArgsOf(recipe: Recipe, program: string): string[] | undefined {
    return program === "kubectl" ? ["version", "--client"] : recipe.versionArgs;
}
