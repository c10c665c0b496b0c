// The checklist's item on whether a Prometheus selects the alerts.
import assert from "node:assert/strict";

import { Cluster } from "../../../cli/cluster/cluster";
import type { Kubectl } from "../../../cli/cluster/kubectl";
import { readOpenItems } from "../../../cli/features/doctor/checklist";
import { cluster as plainCluster, member, view } from "../../support/unit/cli-view";

const OWN_LABELS = { "k8s-app": "db", app: "etcd" };
const FORBIDDEN = "Error from server (Forbidden): it is forbidden";

/** The selectors of kube-prometheus-stack with its defaults. */
const CHART = {
    podMonitorSelector: { matchLabels: { release: "kps" } },
    ruleSelector: { matchLabels: { release: "kps" } },
    podMonitorNamespaceSelector: {},
    ruleNamespaceSelector: {},
};

const prometheus = (spec: object = {}, namespace = "monitoring") => ({
    metadata: { name: "main", namespace },
    spec: { ...CHART, ...spec },
});

/** What kubectl answers. A string is its error. */
interface Answers {
    labels?: Record<string, string>;
    kinds?: string[] | string;
    everywhere?: object[] | string;
    inMonitoring?: object[] | string;
    namespace?: object | string;
}

async function itemOf(answers: Answers): Promise<string> {
    const { labels, kinds = ["PodMonitor", "PrometheusRule"], everywhere = [prometheus()] } = answers;
    const { inMonitoring = FORBIDDEN, namespace = FORBIDDEN } = answers;
    const metadata = { labels: { ...labels, ...OWN_LABELS } };
    const from = [{ namespaceSelector: { matchLabels: { "kubernetes.io/metadata.name": "monitoring" } } }];
    const byArguments = {
        "get networkpolicy": { spec: { ingress: [{ from, ports: [{ port: 2381 }] }] } },
        "get podmonitors": typeof kinds === "string" ? kinds : kinds.map((kind) => ({ kind, metadata })),
        "--all-namespaces": everywhere,
        "--namespace=monitoring": inMonitoring,
        "get namespace infra": namespace,
    };
    const run: Kubectl["run"] = async (args) => {
        const [, answer] = Object.entries(byArguments).find(([words]) => args.join(" ").includes(words))!;
        return typeof answer === "string"
            ? { status: 1, stdout: "", stderr: answer }
            : { status: 0, stdout: JSON.stringify(Array.isArray(answer) ? { items: answer } : answer), stderr: "" };
    };
    const cluster = new Cluster("db", "infra", { run } as Kubectl);
    const dashboard = { kind: "ConfigMap", metadata: { name: plainCluster.names.dashboard, labels: OWN_LABELS } };
    const items = await readOpenItems(view([member(0)], { cluster, objects: [dashboard] }));
    return items.filter((item) => /alert/.test(item)).join("\n");
}

const SELECTED = { labels: { release: "kps" } };
const SET_RELEASE =
    /no Prometheus selects them.* monitoring\/main .*: pulumi config set --path 'monitoring.labels\["release"\]' kps && pulumi up$/;
const BY_TEAM = [prometheus({ ruleNamespaceSelector: { matchLabels: { team: "a" } } })];
const withRules = (ruleSelector?: object) => [prometheus({ ruleSelector })];
const expression = (key: string, operator: string, values?: string[]) =>
    withRules({ matchExpressions: [{ key, operator, values }] });

const CASES: [what: string, answers: Answers, item: RegExp][] = [
    ["prints the label that kube-prometheus-stack selects", {}, SET_RELEASE],
    ["prints the label if its value is wrong", { labels: { release: "other" } }, SET_RELEASE],
    ["is closed once that label is set", SELECTED, /^$/],
    ["is closed by empty selectors", { everywhere: [prometheus({ podMonitorSelector: {}, ruleSelector: {} })] }, /^$/],
    ["is closed by one Prometheus of several", { ...SELECTED, everywhere: [...withRules(), prometheus()] }, /^$/],
    ["prefers monitoringNamespace", { everywhere: [prometheus({}, "other"), prometheus()] }, SET_RELEASE],
    [
        "prints a label for an expression",
        { ...SELECTED, everywhere: expression("example.org/role", "In", ["rules", "more"]) },
        /selects: pulumi config set --path 'monitoring.labels\["example.org\/role"\]' rules && pulumi up$/,
    ],
    ...Object.entries({
        "an omitted selector": withRules(),
        "a label of the component": withRules({ matchLabels: { app: "other" } }),
        "selectors that contradict each other": withRules({ matchLabels: { release: "other" } }),
        "an excluded label": expression("k8s-app", "DoesNotExist"),
    }).map(([what, everywhere]): [string, Answers, RegExp] => [
        `prints no command for ${what}`,
        { ...SELECTED, everywhere },
        /no Prometheus selects them. No label/,
    ]),
    [
        "knows that an omitted namespace selector excludes other namespaces",
        { ...SELECTED, everywhere: [prometheus({ ruleNamespaceSelector: undefined })] },
        /must match namespace infra\.$/,
    ],
    [
        "knows that an omitted namespace selector includes its own",
        { ...SELECTED, everywhere: [prometheus({ ruleNamespaceSelector: undefined }, "infra")] },
        /^$/,
    ],
    [
        "is closed by the namespace's labels",
        { ...SELECTED, everywhere: BY_TEAM, namespace: { metadata: { labels: { team: "a" } } } },
        /^$/,
    ],
    [
        "names a namespace whose labels do not match",
        { ...SELECTED, everywhere: BY_TEAM, namespace: { metadata: { labels: { team: "b" } } } },
        /must match namespace infra/,
    ],
    ["stays open if those labels cannot be read", { ...SELECTED, everywhere: BY_TEAM }, /cannot see.*namespace infra/],
    ["stays open if no Prometheus can be listed", { ...SELECTED, everywhere: FORBIDDEN }, /cannot see.*Forbidden/],
    ["stays open if only an empty namespace can be listed", { everywhere: FORBIDDEN, inMonitoring: [] }, /cannot see/],
    ["needs only monitoringNamespace", { everywhere: FORBIDDEN, inMonitoring: [prometheus()] }, SET_RELEASE],
    ["says that there is no Prometheus", { everywhere: [] }, /there is no Prometheus object/],
    ["names a missing object", { ...SELECTED, kinds: ["PodMonitor"] }, /missing PrometheusRule.*: pulumi up --refresh/],
    [
        "names a missing operator",
        { kinds: 'error: the server doesn\'t have a resource type "podmonitors"' },
        /operator is not installed/,
    ],
];

describe("the checklist's item on alerts", () => {
    for (const [what, answers, item] of CASES) {
        it(what, async () => assert.match(await itemOf(answers), item));
    }
});
