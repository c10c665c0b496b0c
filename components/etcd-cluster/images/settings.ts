/** The etcd version and the container images. */
import { address, lowerCase } from "../config/spelling/scalars";
import { isBoolean, isImage, isOneOf, isRegistry } from "../config/checks";
import {
    isSupportedVersion,
    SUPPORTED_VERSIONS_SHORT,
    SUPPORTED_VERSIONS,
    versionOfImage,
} from "./supported-versions";
import { RESTARTS, type PlainArgs, type Settings } from "../config/setting";

/** The defaults are the versions that the tests use. */
const VERSION = "3.6.16";
const REPOSITORY = "gcr.io/etcd-development/etcd";
const TOOLBOX = "docker.io/library/busybox:1.37.0-musl";
const KUBECTL = "registry.k8s.io/kubectl:v1.34.4";

/** Prefixes a default image with `imageRegistry`. Not applied to images that the user sets. */
export const mirrored = ({ imageRegistry }: Pick<PlainArgs, "imageRegistry">, image: string) =>
    imageRegistry === undefined ? image : `${imageRegistry}/${image}`;

const versionOf = (args: PlainArgs): string =>
    (args.version ?? (args.image === undefined ? undefined : versionOfImage(args.image)) ?? VERSION).replace(/^v/, "");

export const IMAGES = {
    version: {
        kind: "text",
        check: (value) => typeof value === "string" && isSupportedVersion(value),
        spelling: lowerCase,
        allowed: SUPPORTED_VERSIONS,
        defaultText: `the version in the tag of \`image\`, otherwise \`${VERSION}\``,
        option: versionOf,
        description: `etcd version: ${SUPPORTED_VERSIONS_SHORT}`,
        change: `${RESTARTS}; skipping a minor version is refused, and so is a minor downgrade without \`allowDowngrade\``,
    },
    allowVulnerableVersion: {
        kind: "boolean",
        check: isBoolean,
        allowed: "true or false",
        default: false,
        description:
            "Allow a `version` with [known vulnerabilities](SECURITY.md#etcd-versions-with-known-vulnerabilities). Not needed to upgrade from such a version",
        change: "has no effect by itself",
    },
    allowDowngrade: {
        kind: "boolean",
        check: isBoolean,
        allowed: "true or false",
        default: false,
        description:
            "Allow a [downgrade by one minor version](docs/operations.md#downgrade-etcd): 3.7 to 3.6, or 3.6 to 3.5. Unset it afterwards",
        change: "has no effect by itself",
    },
    image: {
        kind: "text",
        check: isImage,
        allowed: `an image reference such as ${REPOSITORY}:v${VERSION}`,
        defaultText: `\`${REPOSITORY}:v<version>\``,
        option: (args) => args.image ?? mirrored(args, `${REPOSITORY}:v${versionOf(args)}`),
        description: "Image with `etcd` and `etcdctl` on its PATH. It needs no shell",
        change: RESTARTS,
    },
    toolboxImage: {
        kind: "text",
        check: isImage,
        allowed: `an image reference such as ${TOOLBOX}`,
        defaultText: `\`${TOOLBOX}\``,
        option: (args) => args.toolboxImage ?? mirrored(args, TOOLBOX),
        description: "Image with a static `/bin/busybox`, which runs the scripts",
        change: RESTARTS,
    },
    kubectlImage: {
        kind: "text",
        check: isImage,
        allowed: `an image reference such as ${KUBECTL}`,
        defaultText: `\`${KUBECTL}\``,
        option: (args) => args.kubectlImage ?? mirrored(args, KUBECTL),
        description: "Image with `/bin/kubectl`, which the scripts use to call the API server",
        change: RESTARTS,
    },
    imagePullPolicy: {
        kind: "text",
        check: isOneOf(["Always", "IfNotPresent", "Never"]),
        allowed: "Always, IfNotPresent or Never",
        default: "IfNotPresent",
        description: "`Always`, `IfNotPresent` or `Never`, for all images",
        change: RESTARTS,
    },
    imageRegistry: {
        kind: "text",
        check: isRegistry,
        spelling: address,
        allowed: "a registry host with an optional path and no tag, such as registry.example.org/mirror",
        defaultText: "none",
        description:
            "[Mirror](docs/production.md#private-registries) that holds the default images under their full names, such as `<imageRegistry>/docker.io/library/busybox`. It does not apply to images that you set",
        change: RESTARTS,
    },
} satisfies Partial<Settings>;
