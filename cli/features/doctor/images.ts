/** Suggests newer images to a stack that has kept the defaults of an earlier release. */
import type { V1PodSpec } from "@kubernetes/client-node";

import {
    DEFAULT_IMAGES,
    ETCD_REPOSITORY,
    FORMAT_5_IMAGES,
    FORMAT_8_IMAGES,
    nextSafeVersion,
} from "../../../components/etcd-cluster/for-cli";
import { allContainers } from "../../cluster/pods";

export function suggestImages(pods: (V1PodSpec | undefined)[]): string[] {
    // With its old digest, a new tag would still pull the old image.
    const images = pods.flatMap(allContainers).map(({ image }) => image?.split("@")[0]);
    const find = (name: string): string | undefined => images.find((image) => image?.endsWith(name));
    // `imageRegistry` does not apply to an image that is set, so the suggestion keeps the mirror's prefix.
    const update = (role: "kubectl" | "rclone", advice: string, old = FORMAT_5_IMAGES): string | undefined => {
        const image = find(old[role])?.replace(old[role], DEFAULT_IMAGES[role]);
        return image && `${advice} to ${image}.`;
    };
    return [
        find(`${ETCD_REPOSITORY}:v${FORMAT_5_IMAGES.version}`) &&
            `Get etcd's security fixes: set version to ${nextSafeVersion(FORMAT_5_IMAGES.version)}, and change the tag and any digest of image if you have set that.`,
        update("kubectl", "On Kubernetes 1.36 or later, update kubectl: set kubectlImage"),
        update("kubectl", "On Kubernetes 1.38 or later, update kubectl: set kubectlImage", FORMAT_8_IMAGES),
        update("rclone", "Get rclone's security fixes: set backup.image"),
    ].filter((item) => item !== undefined);
}
