/**
 * Edits that revert the fix of one known bug each. The bug's sequence in known.txt must then fail again, which tests
 * both the checker and the sequence.
 */
import * as fs from "fs";
import * as path from "path";

import { shippedNames, SCRIPTS } from "../../../tools/support/scripts";

/** A replacement in a script. `from` must occur exactly once. */
export type Edit = [file: string, from: string, to: string];

export interface Reverted {
    /** The number of the fault, as in known.txt. */
    fault: number;
    /** The bug that the edits reintroduce. */
    again: string;
    edits: Edit[];
}

/** An edit that inserts `body` at the start of a function, usually to return early. */
const only = (file: string, name: string, body: string): Edit => [
    file,
    `\n${name}() {\n`,
    `\n${name}() {\n    ${body}\n`,
];

export const REVERTED: readonly Reverted[] = [
    {
        fault: 1,
        again: "a departing member removes only itself, and the leader removes surplus members late",
        edits: [
            [
                "member/scale-down.sh",
                `elif [ "$LEAVER_STATE" = serves ] && ! clock_elapsed "$HOOK_BEGAN" "$LEAVE_TURN_SECONDS"; then`,
                "else",
            ],
            [
                "lib/timeouts.sh",
                "PRE_STOP_SECONDS=${PRE_STOP_SECONDS:-145}",
                "PRE_STOP_SECONDS=${PRE_STOP_SECONDS:-36}",
            ],
            ["member/scale-down.sh", "local grace=0", "local grace=60"],
        ],
    },
    {
        fault: 2,
        again: "a pod joins without testing that its volume is writable",
        edits: [only("member/volume.sh", "volume_is_writable", "return 0")],
    },
    {
        fault: 5,
        again: "members ignore that the cluster was recovered from another disk",
        edits: [only("member/recovery/generation.sh", "generation_differs", "return 1")],
    },
    {
        fault: 6,
        again: "the cluster state alone is enough to quarantine data",
        edits: [only("member/recovery/generation.sh", "generation_is_superseded", "return 0")],
    },
    {
        fault: 7,
        again: "a recovery in progress is not checked again",
        edits: [only("member/recovery/recovery.sh", "recovery_claim", "return 0")],
    },
    {
        fault: 8,
        again: "a completed recovery is not checked again, and is recorded over a newer one",
        edits: [
            // The node may be lost before or after `recovering` is removed, and each case has its own check.
            only("member/recovery/recovery.sh", "recovery_claim", `if [ -e "$DATA_ROOT/unnoted" ]; then return 0; fi`),
            only("member/recovery/fence.sh", "fence_is_required", `if [ -e "$DATA_ROOT/unnoted" ]; then return 1; fi`),
            [
                "member/recovery/recovery.sh",
                `if [ "$generation" != "$(generation_current)" ] && [ "$generation" != "$(request_pending)" ] && [ -n "$(cluster_state_get formed)" ]; then`,
                "if false; then",
            ],
        ],
    },
    {
        fault: 9,
        again: "bootstrap ignores the PVCs of higher ordinals, and its token has no random suffix",
        edits: [
            only("member/bootstrap/report.sh", "report_unreported_pvcs", "return 0"),
            only("member/bootstrap/bootstrap.sh", "bootstrap_token", `printf '%s' "$INITIAL_CLUSTER_TOKEN"; return`),
        ],
    },
    {
        fault: 10,
        again: "a request that is older than the cluster state is carried out",
        edits: [
            [
                "member/bootstrap/bootstrap.sh",
                `if [ -n "$request" ] && [ -z "$(request_snapshot_name "$request")" ]; then data=`,
                "if false; then data=",
            ],
        ],
    },
    {
        fault: 11,
        again: "etcd starts on a rolled-back volume",
        edits: [only("member/recovery/epoch.sh", "epoch_is_rolled_back", "return 1")],
    },
    {
        fault: 12,
        again: "an unreadable volume counts as empty",
        edits: [only("member/volume.sh", "volume_await_readable", "return 0")],
    },
    {
        fault: 13,
        again: "timers use the wall clock",
        edits: [
            only("lib/clock.sh", "clock_read", "NOW=$(date +%s); return"),
            ["lib/clock.sh", `text_is_number "$1" && [ "$1" -le "$NOW" ]`, `text_is_number "$1"`],
        ],
    },
    {
        fault: 14,
        again: "a recreated cluster state is not published again",
        edits: [
            only(
                "member/reconcile/publish.sh",
                "publish_reconcile",
                `if [ -z "$(cluster_state_get formed)" ]; then return 0; fi`,
            ),
        ],
    },
    {
        fault: 19,
        again: "only the cluster state records that a volume is fenced",
        edits: [only("member/recovery/epoch.sh", "epoch_record_rollback", "return 0")],
    },
    {
        fault: 20,
        again: "only the cluster state records that a newer generation fences a member",
        edits: [only("member/recovery/fence.sh", "fence_record_generation", "return 0")],
    },
    {
        fault: 21,
        again: "the epoch restarts with each new member",
        edits: [["member/recovery/epoch.sh", "seen=$(epoch_last_seen)", "seen=0"]],
    },
];

/** Copies the shipped scripts into `directory`, with one fix reverted. */
export function copyWithout({ fault, edits }: Reverted, directory: string): void {
    for (const name of shippedNames()) {
        let text = fs.readFileSync(path.join(SCRIPTS, name), "utf8");
        for (const [, from, to] of edits.filter(([file]) => file === name)) {
            if (text.split(from).length !== 2) {
                throw new Error(`fault ${fault}: ${name} must contain this text exactly once: ${from}`);
            }
            text = text.replace(from, () => to);
        }
        fs.mkdirSync(path.dirname(path.join(directory, name)), { recursive: true });
        fs.writeFileSync(path.join(directory, name), text);
    }
}
