// What `migrate from` reads from a healthy installation of the chart.
import { Cluster } from "../../../cli/cluster/cluster";
import type { Kubectl } from "../../../cli/cluster/kubectl";
import type { Source } from "../../../cli/features/migrate/chart/source";
import { NAME, ROOT_PASSWORD, statefulSet, type Values } from "../chart/manifests";

export function sourceOf(values: Values, changes: Partial<Source> = {}): Source {
    const set = statefulSet("shop", values);
    const { template, volumeClaimTemplates } = set.spec!;
    const names = Array.from({ length: values.replicas }, (_, ordinal) => `${NAME}-${ordinal}`);
    const host = (name: string) => `http://${name}.${NAME}-headless.shop.svc.cluster.local`;
    const variables = Object.fromEntries(template.spec!.containers[0]!.env!.map(({ name, value }) => [name, value]));
    const status = { conditions: [{ type: "Ready", status: "True" }] };
    return {
        cluster: new Cluster(NAME, "shop", {} as Kubectl),
        statefulSet: set,
        pods: names.map((name) => ({ metadata: { name }, spec: template.spec, status })),
        down: [],
        claim: volumeClaimTemplates![0],
        variables,
        hasArguments: false,
        password: ROOT_PASSWORD,
        members: names.map((name) => ({
            name,
            isLearner: false,
            peerUrls: [`${host(name)}:2380`],
            clientUrls: [`${host(name)}:2379`],
        })),
        versions: [values.version],
        clusterIds: ["c1"],
        hasAuth: values.auth,
        hasAlarm: false,
        quota: Number(variables.ETCD_QUOTA_BACKEND_BYTES ?? 2 ** 31),
        dbSize: 1e7,
        ...changes,
    };
}
