/** The chart's settings that make a migration unsafe, and how to change them safely. */
import type { V1Container, V1Probe, V1StatefulSet } from "@kubernetes/client-node";

import type { Cluster } from "../../../cluster/cluster";
import { isReady } from "../../../cluster/pods";
import { printable, quoted } from "../../../terminal/output";
import { etcdContainer, podNames, WITH_CONFIG_KEYS, type Source } from "./source";

type Chart = Pick<Source, "statefulSet" | "pods">;

/** Finds a policy that deletes PVCs on scale-down. The remedy is a patch: helm upgrade generates a token key, which restarts the pods. */
export function volumeProblems(old: Cluster, { spec }: V1StatefulSet): string[] {
    if (spec?.persistentVolumeClaimRetentionPolicy?.whenScaled !== "Delete") {
        return [];
    }
    const patch = JSON.stringify({ spec: { persistentVolumeClaimRetentionPolicy: { whenScaled: "Retain" } } });
    const command = old.kubectlCommand(`patch statefulset ${old.name} -p ${quoted(patch)}`);
    return [`Scaling it down would delete its volumes. Run: ${command}`];
}

/** The chart's health check script and a plain /health both fail under any alarm. */
const survivesAlarm = (probe?: V1Probe): boolean =>
    !probe || probe.tcpSocket !== undefined || /^\/livez|exclude=NOSPACE/.test(probe.httpGet?.path ?? "");

/** The etcd container of the template and of each pod, which differ until an update has finished. */
function containersOf({ statefulSet, pods }: Chart): V1Container[] {
    const running = pods.flatMap(({ spec }) => spec?.containers.filter(({ name }) => name === "etcd") ?? []);
    return [etcdContainer(statefulSet)!, ...running];
}

const restoresAtStart = ({ env = [] }: V1Container): boolean =>
    env.some(({ name, value }) => name === "ETCD_DISASTER_RECOVERY" && value === "yes");

/** What the chart would do to its members under the alarm that stops their writes. One problem at most, with all its causes. */
export function alarmProblems(chart: Chart): string[] {
    const containers = containersOf(chart);
    const hook = containers.some(({ lifecycle }) => lifecycle?.preStop)
        ? ", and its preStop hook would remove them"
        : "";
    const causes = [
        containers.some(({ livenessProbe }) => !survivesAlarm(livenessProbe)) && {
            effect: `Its liveness probe would then restart the members${hook}.`,
            value: "livenessProbe.enabled=false, and no customLivenessProbe",
        },
        containers.some(({ startupProbe }) => !survivesAlarm(startupProbe)) && {
            effect: "A member that restarts would then fail its startup probe.",
            value: "startupProbe.enabled=false, and no customStartupProbe",
        },
        containers.some(restoresAtStart) &&
            podNames(chart.statefulSet).length > 1 && {
                effect: "A member that restarts would then replace its data with the last scheduled snapshot.",
                value: "disasterRecovery.enabled=false, which may delete the PVC with those snapshots",
            },
    ].filter((cause) => cause !== false);
    if (causes.length === 0) {
        return [];
    }
    const problem = ["The copy stops writes with an alarm.", ...causes.map(({ effect }) => effect)].join(" ");
    const values = causes.map(({ value }) => value);
    return [[problem, ...describeUpgrade(chart, values)].map(printable).join("\n    ")];
}

/** Docker Hub has moved these tags to bitnamilegacy/etcd. A node may have the image cached, but a new pod may run on another node. */
const REMOVED_IMAGE = /^((registry-1\.|index\.)?docker\.io\/)?bitnami\/etcd[:@]/;

function describeUpgrade(chart: Chart, needed: string[]): string[] {
    const { statefulSet, pods } = chart;
    const replicas = podNames(statefulSet).length;
    const { image = "", lifecycle } = etcdContainer(statefulSet)!;
    if (statefulSet.spec?.template.spec?.volumes?.some(({ name, emptyDir }) => name === "data" && emptyDir)) {
        return [`It has no persistent volumes, so a change to the chart would erase its data. ${WITH_CONFIG_KEYS}`];
    }
    if (pods.filter(isReady).length < replicas) {
        return [`A change to the chart restarts its members, which is not safe while one is down. ${WITH_CONFIG_KEYS}`];
    }
    const version = /^etcd-(\d[\w.]*)$/.exec(statefulSet.metadata?.labels?.["helm.sh/chart"] ?? "")?.[1];
    const isRemoved = REMOVED_IMAGE.test(image);
    const values = [
        ...needed,
        ...(lifecycle?.preStop ? ["removeMemberOnContainerTermination=false, and no lifecycleHooks"] : []),
        ...(isRemoved ? ["image.repository=bitnamilegacy/etcd, because bitnami/etcd no longer has this tag"] : []),
    ];
    const cost = replicas < 3 ? "which is an outage" : "one at a time";
    const pulled = isRemoved ? image.replace("bitnami/", "bitnamilegacy/") : image;
    return [
        `Changing that recreates every pod, ${cost}. First save a snapshot, and check that your nodes can pull ${pulled}.`,
        ...(lifecycle?.preStop ? ["The hook removes each member, and it returns only if its new pod starts."] : []),
        `Then upgrade the release to the same chart version${version ? ` (etcd ${version})` : ""}, with its current values and these. Under a parent chart, each key starts with etcd., or with the subchart's alias:`,
        ...values.map((value) => `  ${value}`),
        ...(isRemoved
            ? [
                  "Also set global.security.allowInsecureImages=true, without a prefix, or newer charts refuse that image.",
              ]
            : []),
        `You can leave the chart unchanged if you stop its writers yourself. ${WITH_CONFIG_KEYS}`,
    ];
}
