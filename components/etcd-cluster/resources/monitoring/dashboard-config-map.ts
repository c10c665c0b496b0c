/** The ConfigMap from which Grafana's sidecar loads the dashboard. */
import type * as k8s from "@pulumi/kubernetes";

import { namesOf } from "../../names";
import { resolved, type Options } from "../../settings/options";
import { metadata, objectLabels } from "../shared/metadata";
import { memberMatchers } from "./prometheus";

/** The Grafana SDK is slow to load, so it is loaded only when a dashboard is needed. */
// eslint-disable-next-line @typescript-eslint/no-require-imports
const builder = () => require("./dashboard") as typeof import("./dashboard");

/** The label that the sidecar in Grafana's Helm charts watches by default. */
const SIDECAR_LABEL = { grafana_dashboard: "1" };

export function dashboardConfigMap(options: Options): k8s.core.v1.ConfigMapArgs {
    const { name } = options;
    const labels = resolved(options, ["commonLabels"], (plain) => ({ ...objectLabels(plain), ...SIDECAR_LABEL }));
    return {
        metadata: { ...metadata(options, namesOf(name).dashboard), labels },
        data: resolved(options, ["namespace"], ({ namespace }) => ({
            // The sidecar puts the files of all namespaces into one directory. Neither name can contain "_", so this
            // file name is unique.
            [`etcd-${namespace}_${name}.json`]: JSON.stringify(
                builder().dashboard(
                    name,
                    namespace,
                    memberMatchers(name, namespace),
                    options.layout.backup?.isContinuous,
                ),
            ),
        })),
    };
}
