/** The ConfigMap that Grafana's sidecar looks for, with the dashboard. */
import type * as k8s from "@pulumi/kubernetes";

import { derive } from "../util/unresolved";
import { namesOf } from "../names";
import type { EtcdOptions } from "../config/options";
import { metadata } from "../shared/metadata";
import { membersOf } from "./prometheus";

/** The library that types dashboards takes longer to read than all else, so it is read only where there is one. */
// eslint-disable-next-line @typescript-eslint/no-require-imports
const builder = () => require("./dashboard") as typeof import("./dashboard");

/** What the sidecar of Grafana's charts looks for by default. */
const SIDECAR = { grafana_dashboard: "1" };

export function dashboardConfigMap(options: EtcdOptions): k8s.core.v1.ConfigMapArgs {
    const { name, namespace } = options;
    const { labels, ...rest } = metadata(options, namesOf(name).dashboard);
    return {
        metadata: { ...rest, labels: { ...labels, ...SIDECAR } },
        data: derive({ where: namespace }, ({ where }) => ({
            // The sidecar puts those of all namespaces into one folder, and neither of the two has an underscore.
            [`etcd-${where}_${name}.json`]: JSON.stringify(builder().dashboard(name, where, membersOf(name, where))),
        })),
    };
}
