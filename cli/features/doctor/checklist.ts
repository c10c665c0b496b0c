/** The items of the production checklist that can be seen from the cluster. */
import { CLIENT_PORT } from "../../../components/etcd-cluster/for-cli";
import { isContinuous, recordedClusterId } from "../../backups/archiver";
import { findBackupResults } from "../../backups/results";
import { inheritsLifetime } from "../../cluster/certificates";
import { allContainers } from "../../cluster/pods";
import { desiredReplicas, findObject, memberVariable, type View } from "../../cluster/view";
import { suggestImages } from "./images";
import { missingMetadataItems } from "./missing-metadata";
import { readAlertsItem, type IngressPolicy } from "./prometheus";

export async function readOpenItems(view: View): Promise<string[]> {
    const { cluster, members, statefulSet, state } = view;
    const { names } = cluster;
    const policy = await cluster.get<IngressPolicy>("networkpolicy", names.networkPolicy);
    const isOpen =
        policy?.spec?.ingress?.some((rule) => !rule.from && rule.ports?.some(({ port }) => port === CLIENT_PORT)) ??
        true;
    const nodes = new Set(members.map(({ pod }) => pod?.spec?.nodeName));
    const pod = statefulSet?.spec?.template.spec;
    const images = allContainers(pod).map(({ image = "" }) => image);
    const jobPods = [names.restoreTemplate, names.replayTemplate].map(
        (name) => findObject(view, "Job", name)?.spec?.template.spec,
    );
    const items = [
        ![3, 5].includes(desiredReplicas(view)) && `Run three or five members, instead of ${desiredReplicas(view)}.`,
        nodes.size < members.length && "Run the members on separate nodes: set affinity to hard.",
        !memberVariable(view, "TLS_DIR") && "Turn on TLS.",
        inheritsLifetime(view) && "Make the certificates last three years after each pulumi up: set tlsLifetime to 4y.",
        memberVariable(view, "AUTH") === "off" && "Turn on auth.",
        ...backupItems(view),
        await readAlertsItem(view, policy),
        !findObject(view, "CronJob", names.defragmentation) && "Schedule defragmentation: set defragmentation.",
        !state?.logins && "Give each application its own user: set clients.",
        isOpen && "Restrict the client port: set clientNamespaces.",
        images.some((image) => !image.includes("@sha256:")) && "Pin the images to digests.",
        ...suggestImages([pod, ...jobPods]),
        ...missingMetadataItems(view),
    ];
    return items.filter((item) => typeof item === "string");
}

function backupItems(view: View): string[] {
    const { cluster } = view;
    const results = findBackupResults(view);
    if (!results) {
        return ["Schedule backups: set backup."];
    }
    const newestPath = results.proven;
    const clusterId = recordedClusterId(view);
    const predatesRestore = newestPath && clusterId !== "none" && !newestPath.includes(`/${clusterId}/`);
    const items = [
        !newestPath && `Take a first backup: ${cluster.command("backup now")}`,
        predatesRestore &&
            `The newest backup is from before a recovery or restore. Take a new one: ${cluster.command("backup now")}`,
        !isContinuous(view) && "Back up every write to a bucket: set backup.recoveryWindow.",
    ];
    return items.filter((item): item is string => Boolean(item));
}
