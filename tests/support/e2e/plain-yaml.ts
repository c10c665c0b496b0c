// A legacy plain-YAML StatefulSet for etcd 3.3, for the adoption tests and benchmarks. It has a fixed list of three
// initial members, further members add themselves after a minute, and it runs as root without probes or auth.
import { IMAGES } from "../../../tools/dev-cluster/kubernetes/images";
import { ADOPTED_ETCD } from "../../../tools/toolchain/pins";

/** The number of members that bootstrap the cluster. */
const FIRST = 3;

const FUNCTIONS = `
peer() { echo "http://$SET_NAME-$1.$SET_NAME.$NAMESPACE:2380"; }
mine() { etcdctl member list | grep "$(peer "$ordinal")" | cut -d, -f1; }
name=$(hostname)
ordinal=\${name##*-}
export ETCDCTL_API=3 ETCDCTL_ENDPOINTS=http://$SET_NAME-0.$SET_NAME.$NAMESPACE:2379
`;

const START = `${FUNCTIONS}
list='' state=new
for i in $(seq 0 ${FIRST - 1}); do
    list="$list\${list:+,}$SET_NAME-$i=$(peer "$i")"
done
if [ "$ordinal" -ge ${FIRST} ]; then
    id=$(mine) || true
    if [ -n "$id" ]; then etcdctl member remove "$id"; fi
    rm -rf /var/run/etcd/*
    sleep 60
    list=$(etcdctl member add "$name" --peer-urls="$(peer "$ordinal")" | grep ETCD_INITIAL_CLUSTER= | cut -d'"' -f2)
    state=existing
else
    for i in $(seq 0 ${FIRST - 1}); do
        until nslookup "$SET_NAME-$i.$SET_NAME.$NAMESPACE.svc.cluster.local" >/dev/null; do sleep 1; done
    done
fi
exec etcd --name "$name" --data-dir /var/run/etcd/default.etcd \\
    --listen-peer-urls http://0.0.0.0:2380 --initial-advertise-peer-urls "$(peer "$ordinal")" \\
    --listen-client-urls http://0.0.0.0:2379 --advertise-client-urls "http://$name.$SET_NAME.$NAMESPACE:2379" \\
    --initial-cluster-token etcd-cluster-1 --initial-cluster "$list" --initial-cluster-state "$state"
`;

const STOP = `${FUNCTIONS}
if [ "$ordinal" -ge ${FIRST} ]; then
    etcdctl member remove "$(mine)" && rm -rf /var/run/etcd/*
fi
`;

/** The Services and the StatefulSet. `port` is the NodePort. */
export function legacyManifests(name: string, namespace: string, port: number): object[] {
    const labels = { "k8s-app": name, app: "etcd" };
    const ports = [
        { name: "client", port: 2379 },
        { name: "peer", port: 2380 },
    ];
    const service = (suffix: string, spec: object) => ({
        apiVersion: "v1",
        kind: "Service",
        metadata: { name: name + suffix, namespace, labels: { "k8s-app": name + suffix } },
        spec: { selector: labels, ...spec },
    });
    return [
        service("", { clusterIP: "None", ports }),
        service("-client", { type: "NodePort", ports: [{ ...ports[0], nodePort: port }] }),
        {
            apiVersion: "apps/v1",
            kind: "StatefulSet",
            metadata: { name, namespace, labels },
            spec: {
                replicas: FIRST,
                serviceName: name,
                updateStrategy: { type: "OnDelete" },
                selector: { matchLabels: labels },
                template: {
                    metadata: { labels },
                    spec: {
                        containers: [
                            {
                                name,
                                image: IMAGES[ADOPTED_ETCD]!.name,
                                command: ["/bin/sh", "-ec", START],
                                env: [
                                    { name: "SET_NAME", value: name },
                                    { name: "NAMESPACE", value: namespace },
                                ],
                                lifecycle: { preStop: { exec: { command: ["/bin/sh", "-ec", STOP] } } },
                                volumeMounts: [{ name: "datadir", mountPath: "/var/run/etcd" }],
                            },
                        ],
                    },
                },
                volumeClaimTemplates: [
                    {
                        metadata: { name: "datadir" },
                        spec: { accessModes: ["ReadWriteOnce"], resources: { requests: { storage: "1Gi" } } },
                    },
                ],
            },
        },
    ];
}
