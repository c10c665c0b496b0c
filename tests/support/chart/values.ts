// Reads the files in values/, which use the Bitnami chart's own keys.
import * as fs from "fs";
import * as path from "path";

import { parse } from "yaml";

import type { Values } from "./manifests";

export function readValues(name: string): Values {
    const file = parse(fs.readFileSync(path.join(__dirname, "values", `${name}.yaml`), "utf8"));
    const { image, nodeSelector, tolerations, affinity, extraEnvVars = [] } = file;
    const variables = [
        { name: "ETCD_AUTO_COMPACTION_MODE", value: file.autoCompactionMode },
        { name: "ETCD_AUTO_COMPACTION_RETENTION", value: file.autoCompactionRetention },
        ...extraEnvVars,
    ];
    const imagePullSecrets = image.pullSecrets?.map((secret: string) => ({ name: secret }));
    return {
        version: image.tag,
        replicas: file.replicaCount,
        auth: file.auth.rbac.create,
        hasPreStop: file.removeMemberOnContainerTermination,
        variables: Object.fromEntries(variables.filter(({ value }) => value).map(({ name, value }) => [name, value])),
        storage: file.persistence?.size,
        container: {
            ...(file.resources && { resources: file.resources }),
            ...(file.customLivenessProbe && { livenessProbe: file.customLivenessProbe }),
        },
        pod: { nodeSelector, tolerations, affinity, imagePullSecrets },
    };
}
