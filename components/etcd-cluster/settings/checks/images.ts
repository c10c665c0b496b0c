import {
    isSafeVersion,
    isSupportedVersion,
    nextSafeVersion,
    SUPPORTED_VERSIONS,
    versionOfImage,
} from "../formats/versions";
import { usesDefaultVersion } from "../topics/images";
import type { EtcdClusterArgs } from "../types";
import { conflict, warning, type FeatureCheck } from "./findings";

const EXEMPTING = ["allowVulnerableVersion", "recoverFrom", "recoverSnapshot", "acceptVolumes"] as const;

/** Whether a vulnerable version is accepted. A recovery or restore must never wait for an upgrade. */
const mayBeVulnerable = (args: Pick<EtcdClusterArgs, (typeof EXEMPTING)[number]>): boolean =>
    EXEMPTING.some((key) => args[key] !== undefined && args[key] !== false);

export const vulnerabilityWarning = (version: string): string =>
    `version is ${version}, which has known vulnerabilities: a user who can read one key can read all later keys. Upgrade to the newest patch, one minor version at a time. See SECURITY.md, 'etcd versions with known vulnerabilities'.`;

export const IMAGE_CHECKS: FeatureCheck[] = [
    // Either the image's tag or `version` must give a supported version. If both give one, they must agree.
    conflict(["image", "version"], (_, { image, version }) => {
        const tagged = image && versionOfImage(image);
        if (version) {
            return (
                !!tagged &&
                tagged !== version.replace(/^v/, "") &&
                `Its tag does not match version (${version}). Change one of them.`
            );
        }
        return (
            image !== undefined &&
            !(tagged && isSupportedVersion(tagged)) &&
            `Its tag names no supported etcd version. Change the tag, or set version. Supported: ${SUPPORTED_VERSIONS}.`
        );
    }),
    // Only the desired version is checked, so that a cluster can upgrade from a vulnerable one.
    conflict(["version", "image", ...EXEMPTING], ({ version }, args) => {
        const key = args.version === undefined ? "image" : "version";
        const fix = `That version has known vulnerabilities. Use ${nextSafeVersion(version)}, or set allowVulnerableVersion to stay. See SECURITY.md, 'etcd versions with known vulnerabilities'.`;
        return (
            !mayBeVulnerable(args) &&
            isSupportedVersion(version) &&
            !isSafeVersion(version) && { key, value: args[key], fix }
        );
    }),
    // update/guards/default-version.ts checks a version that the stack has remembered.
    warning(
        ["version", "image"],
        ({ version }, args) => !usesDefaultVersion(args) && !isSafeVersion(version) && vulnerabilityWarning(version),
    ),
    // A tag without a version may point to busybox 1.38.0.
    warning(
        ["toolboxImage"],
        ({ toolboxImage }) =>
            /(^|\/)busybox(:(1\.38(\.0)?|1|latest|stable|unstable|musl|uclibc)(-[a-z]+)?)?$/.test(toolboxImage) &&
            `toolboxImage is ${toolboxImage}, which is or may be busybox 1.38.0. The shell of that release hangs after a signal, so each member takes 180 s to stop. No data is lost. Use the tag 1.37.0-musl.`,
    ),
];
