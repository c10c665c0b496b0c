/** The etcd version and the container images. */
import type * as pulumi from "@pulumi/pulumi";

import { derive } from "../../util/unresolved";
import { DEFAULT_IMAGES, ETCD_REPOSITORY } from "../formats/default-images";
import { isSupportedVersion, SUPPORTED_VERSIONS, SUPPORTED_VERSIONS_SHORT, versionOfImage } from "../formats/versions";
import type { EtcdClusterArgs } from "../types";
import { isImage, type Check } from "../values/checks";
import { address, lowerCase } from "../values/scalar-spelling";
import { BOOLEAN, choiceOf, RESTARTS, type Settings } from "../values/setting";

const { version: VERSION, kubectl: KUBECTL } = DEFAULT_IMAGES;
const TOOLBOX = "docker.io/library/busybox:1.37.0-musl";

/** Prefixes a default image with `imageRegistry`. Not applied to images that the user sets. */
export const mirrored = ({ imageRegistry }: EtcdClusterArgs, image: pulumi.Input<string>): pulumi.Input<string> =>
    derive({ imageRegistry, image }, (plain) =>
        plain.imageRegistry === undefined ? plain.image : `${plain.imageRegistry}/${plain.image}`,
    );

/** Whether the stack runs the etcd version that it has remembered from its first update. */
export const usesDefaultVersion = ({ version, image }: Pick<EtcdClusterArgs, "version" | "image">): boolean =>
    version === undefined && image === undefined;

/** The version that the arguments name, or else that of a new stack. */
function selectVersion({ version, image }: EtcdClusterArgs): pulumi.Input<string> {
    if (version !== undefined) {
        return derive(version, (given) => given.replace(/^v/, ""));
    }
    return image === undefined ? VERSION : derive(image, (given) => versionOfImage(given) ?? VERSION);
}

/** A registry host with an optional path and no tag. */
const isRegistry: Check = (value) =>
    typeof value === "string" &&
    value.length <= 200 &&
    isImage(value) &&
    !/@|:[^:/]*[A-Za-z_.-][^/]*$|\/[^/]*:/.test(value);

export const IMAGES = {
    version: {
        kind: "text",
        check: (value) => typeof value === "string" && isSupportedVersion(value),
        spelling: lowerCase,
        allowed: SUPPORTED_VERSIONS,
        defaultText: `the version in the tag of \`image\`, otherwise \`${VERSION}\` in a new stack`,
        // options/resolve.ts replaces the default with the one that the stack has remembered.
        option: selectVersion,
        description: `etcd version: ${SUPPORTED_VERSIONS_SHORT}`,
        details: `In full: ${SUPPORTED_VERSIONS}. An unfinished upgrade can always be reverted`,
        examples: ["3.7.6", "3.7.7"],
        change: `${RESTARTS}; skipping a minor version is refused, and so is a minor downgrade without \`allowDowngrade\``,
    },
    allowVulnerableVersion: {
        ...BOOLEAN,
        default: false,
        description:
            "Allow a `version` with [known vulnerabilities](SECURITY.md#etcd-versions-with-known-vulnerabilities). Not needed to upgrade from one, or for a recovery or restore",
        details: "In each of them, a user who can read one key can read every later key",
        change: "has no effect by itself",
    },
    allowDowngrade: {
        ...BOOLEAN,
        default: false,
        description:
            "Allow a [downgrade by one minor version](docs/operations.md#downgrade-etcd): 3.7 to 3.6, or 3.6 to 3.5. Unset it afterwards",
        details:
            "The members convert their data (`etcdctl downgrade`) and then restart one at a time. If etcd refuses, no member restarts and `pulumi up` reports why",
        change: "has no effect by itself",
    },
    image: {
        kind: "text",
        check: isImage,
        allowed: `an image reference such as ${ETCD_REPOSITORY}:v${VERSION}`,
        defaultText: `\`${ETCD_REPOSITORY}:v<version>\``,
        description: "Image with `etcd` and `etcdctl` on its PATH. It needs no shell",
        details: "It may have a digest",
        examples: [`registry.example.org/etcd:v${VERSION}`, `mirror.example.org/etcd:v${VERSION}`],
        change: RESTARTS,
    },
    toolboxImage: {
        kind: "text",
        check: isImage,
        allowed: `an image reference such as ${TOOLBOX}`,
        defaultText: `\`${TOOLBOX}\``,
        option: (args) => args.toolboxImage ?? mirrored(args, TOOLBOX),
        description: "Image with a static `/bin/busybox`",
        examples: ["registry.example.org/busybox:1.37.0", "mirror.example.org/busybox:1.37.0"],
        change: RESTARTS,
    },
    kubectlImage: {
        kind: "text",
        check: isImage,
        allowed: `an image reference such as ${KUBECTL}`,
        defaultText: `\`${KUBECTL}\` in a new stack`,
        description: "Image with `/bin/kubectl`",
        examples: ["registry.example.org/kubectl:1", "mirror.example.org/kubectl:1"],
        change: RESTARTS,
    },
    imagePullPolicy: {
        ...choiceOf(["Always", "IfNotPresent", "Never"]),
        default: "IfNotPresent",
        description: "`Always`, `IfNotPresent` or `Never`, for all images",
        change: RESTARTS,
    },
    imageRegistry: {
        kind: "text",
        check: isRegistry,
        spelling: address,
        allowed: "a registry host with an optional path and no tag, such as registry.example.org/mirror",
        description:
            "[Mirror](docs/production.md#private-registries) that holds the default images under their full names, as in `<imageRegistry>/docker.io/library/busybox`. It does not apply to images that you set",
        examples: ["registry.example.org", "mirror.example.org"],
        change: RESTARTS,
    },
} satisfies Partial<Settings>;
