/**
 * The supported etcd versions. The scripts need learners, which came with 3.4. The minimum patch of each line fixed bugs that
 * affect them: an auth bypass in MemberList, zombie members and learner promotion.
 *
 * Not all supported versions are safe; SECURITY.md lists their vulnerabilities. The 3.4 line ended at 3.4.45 without the fixes.
 */

/** The lowest patch of each minor version that the scripts can run. */
const MIN_PATCH: Record<string, number> = { "3.4": 42, "3.5": 32, "3.6": 12, "3.7": 1 };

/** The lowest patch without a relevant known vulnerability. A minor version that is not listed has no such patch. */
const MIN_SAFE_PATCH: Record<string, number> = { "3.5": 37, "3.6": 18, "3.7": 5 };

/** The newest patch of each minor version that the tests use. */
export const TESTED_VERSIONS: Record<string, string> = { "3.5": "3.5.37", "3.6": "3.6.18", "3.7": "3.7.5" };

/** The versions that `allowVulnerableVersion` adds. */
const VULNERABLE = Object.entries(MIN_PATCH)
    .map(([line, patch]) => `${line}.${patch}+`)
    .join(", ");

/** The supported versions, for error messages. */
export const SUPPORTED_VERSIONS = [
    ...Object.entries(MIN_SAFE_PATCH).map(([line, patch]) => `${line}.${patch} or later in the ${line} line`),
    `with allowVulnerableVersion also ${VULNERABLE}`,
].join(", ");

/** The supported versions in a short form, for the documentation. */
export const SUPPORTED_VERSIONS_SHORT = `${Object.entries(MIN_SAFE_PATCH)
    .map(([line, patch]) => `${line}.${patch}+`)
    .join(", ")
    .replace(/, (?=[^,]*$)/, " or ")}; with \`allowVulnerableVersion\` also ${VULNERABLE}`;

/** Parses "3.6.16" or "v3.6.16". Undefined for anything but a full version. */
function parse(version: string): { line: string; patch: number } | undefined {
    const match = /^v?(\d+)\.(\d+)\.(\d+)$/.exec(version);
    return match ? { line: `${match[1]}.${match[2]}`, patch: Number(match[3]) } : undefined;
}

/** Whether the version is at or above the table's patch for its minor version. */
function meetsMinimum(table: Record<string, number>, version: string): boolean {
    const parsed = parse(version);
    const min = parsed && table[parsed.line];
    return parsed !== undefined && min !== undefined && parsed.patch >= min;
}

export const isSupportedVersion = (version: string): boolean => meetsMinimum(MIN_PATCH, version);

/** Whether this version has no relevant known vulnerability. */
export const isSafeVersion = (version: string): boolean => meetsMinimum(MIN_SAFE_PATCH, version);

/** The safe patch of this minor version. etcd 3.4 has none, so it gets that of 3.5. */
export const nextSafeVersion = (version: string): string =>
    TESTED_VERSIONS[parse(version)?.line ?? ""] ?? TESTED_VERSIONS["3.5"]!;

export const supportsV2 = (version: string): boolean => ["3.4", "3.5"].includes(parse(version)?.line ?? "");

/** The version that an image's tag names ("…:v3.6.16-amd64" is 3.6.16), or undefined. */
export function versionOfImage(image: string): string | undefined {
    const tag = /:([\w][\w.-]*)(?:@sha256:[0-9a-f]{64})?$/.exec(image)?.[1];
    return tag && /^v?(\d+\.\d+\.\d+)(?:[-+.].*)?$/.exec(tag)?.[1];
}
