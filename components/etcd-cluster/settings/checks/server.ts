import { DEFAULT_VERSIONS } from "../formats/default-images";
import { flagConflicts, flagProblem } from "../formats/flags";
import { supportsV2 } from "../formats/versions";
import type { Options } from "../options";
import { SIZING_KEYS, sizingWarnings } from "../options/sizing";
import { usesDefaultVersion } from "../topics/images";
import type { PlainArgs } from "../values/setting";
import { conflict, warning, type FeatureCheck, type Findings } from "./findings";

/** An election may take twice this long, and a quorum has a minute to veto a recovery. */
const LONG_ELECTION_MS = 10_000;

export const SERVER_CHECKS: FeatureCheck[] = [
    conflict(["etcdFlags", "version", "image", "tls"], flagProblems),
    conflict(
        ["maxRequestSize", "etcdFlags"],
        ({ maxRequestSize, etcdFlags }) =>
            maxRequestSize !== undefined &&
            "max-request-bytes" in etcdFlags &&
            "etcdFlags.max-request-bytes sets the same limit. Remove that flag.",
    ),
    conflict(
        ["enableV2", "version", "image"],
        ({ enableV2, version }) =>
            enableV2 &&
            !supportsV2(version) &&
            "etcd 3.6 and later have no v2 API. Use version 3.4 or 3.5, or unset enableV2.",
    ),
    conflict(
        ["auth", "enableV2"],
        ({ auth, enableV2 }) =>
            !auth && enableV2 && "The program cannot turn off the v2 API's own auth. Unset enableV2, or leave auth on.",
    ),
    warning(SIZING_KEYS, sizingWarnings),
    warning(["etcdFlags"], ({ etcdFlags }) => {
        const timeout = Number(etcdFlags["election-timeout"]);
        return (
            timeout > LONG_ELECTION_MS &&
            `etcdFlags.election-timeout is ${timeout}: when the leader fails, writes stop for up to ${Math.ceil(timeout / 500)} s, and the members report a lost quorum meanwhile. Wait at least that long before you start a recovery, or lower it to ${LONG_ELECTION_MS}.`
        );
    }),
    warning(
        ["enableV2"],
        ({ enableV2, layout }) =>
            enableV2 &&
            layout.backup &&
            "enableV2 is set with backup: backups do not include v2 data. If you need that data, export it separately.",
    ),
];

/** Reserved, unknown and invalid flags. Conflicts between flags are reported only if there are none of those. */
function flagProblems(
    { etcdFlags, version, tls }: Options<"etcdFlags" | "version">,
    args: Pick<PlainArgs, "version" | "image">,
): Findings {
    const versions = usesDefaultVersion(args) ? DEFAULT_VERSIONS : [version];
    const problem = (name: string, fix: string) => ({ key: `etcdFlags.${name}`, value: etcdFlags[name], fix });
    const invalid = Object.entries(etcdFlags).flatMap(([name, value]) => {
        const [fix, ...others] = versions.map((each) => flagProblem(name, value, each));
        // If the answer depends on the stack's default, update/guards/default-version.ts gives it.
        return fix !== undefined && others.every((other) => other === fix) ? [problem(name, fix)] : [];
    });
    return invalid.length > 0
        ? invalid
        : flagConflicts(etcdFlags, tls !== "off").map(([name, fix]) => problem(name, fix));
}
