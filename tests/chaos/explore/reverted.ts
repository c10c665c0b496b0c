/**
 * Mendings of faults, each of which can be taken back alone: then the sequence of that fault in known.txt must fail again. So it is the
 * judge that is tested here, and the sequence.
 */
import * as fs from "fs";
import * as path from "path";

import { scriptNames, SCRIPTS } from "../../support/shell/directory";

/** What of a script becomes what; it has to be there once. */
export type Edit = [file: string, from: string, to: string];

export interface Reverted {
    /** The number of the fault, as in known.txt. */
    fault: number;
    /** What the scripts do again. */
    again: string;
    edits: Edit[];
}

/** A function that does no more than that. */
const only = (file: string, name: string, body: string): Edit => [
    file,
    `\n${name}() {\n`,
    `\n${name}() {\n    ${body}\n`,
];

export const REVERTED: readonly Reverted[] = [
    {
        fault: 1,
        again: "who leaves takes out nobody but itself, and the leader is in no hurry",
        edits: [
            [
                "member/pre-stop.sh",
                `elif [ "$LEAVER_STATE" = serves ] && ! clock_elapsed "$BEGIN" "$TURN"; then`,
                "else",
            ],
            ["member/pre-stop.sh", "LIMIT=${LIMIT:-145}", "LIMIT=${LIMIT:-36}"],
            ["member/reconcile/surplus.sh", "local grace=0", "local grace=60"],
        ],
    },
    {
        fault: 2,
        again: "who joins has not tried its volume",
        edits: [only("member/volume.sh", "volume_is_writable", "return 0")],
    },
    {
        fault: 5,
        again: "nobody minds that the cluster lives on from another disk",
        edits: [only("member/recovery/generation.sh", "generation_differs", "return 1")],
    },
    {
        fault: 6,
        again: "the marker's word sets data aside",
        edits: [only("member/recovery/generation.sh", "generation_is_superseded", "return 0")],
    },
    {
        fault: 7,
        again: "a recovery that has begun is not looked at again",
        edits: [only("member/recovery/recovery.sh", "recovery_claim", "return 0")],
    },
    {
        fault: 8,
        again: "a recovery that was carried out is not asked about again, and is noted over a newer one",
        edits: [
            only("member/recovery/recovery.sh", "recovery_claim", `if [ -e "$DATA_ROOT/unnoted" ]; then return 0; fi`),
            [
                "member/recovery/recovery.sh",
                `if [ "$generation" != "$(generation_current)" ] && [ "$generation" != "$(request_pending)" ] && [ -n "$(cluster_state_get formed)" ]; then`,
                "if false; then",
            ],
        ],
    },
    {
        fault: 9,
        again: "formation asks for no volumes of higher ordinals, and has no number",
        edits: [
            only("member/bootstrap/report.sh", "report_unreported_pvcs", "return 0"),
            only("member/bootstrap/bootstrap.sh", "bootstrap_token", `printf '%s' "$INITIAL_CLUSTER_TOKEN"; return`),
        ],
    },
    {
        fault: 10,
        again: "a request that was there before the marker counts",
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
        again: "etcd starts on a disk that went back in time",
        edits: [only("member/recovery/epoch.sh", "epoch_is_rolled_back", "return 1")],
    },
    {
        fault: 12,
        again: "what cannot be read is empty",
        edits: [only("member/volume.sh", "volume_await_readable", "return 0")],
    },
    {
        fault: 13,
        again: "waits are measured by a clock that others set",
        edits: [
            only("lib/clock.sh", "clock_read", "NOW=$(date +%s); return"),
            ["lib/clock.sh", `text_is_number "$1" && [ "$1" -le "$NOW" ]`, `text_is_number "$1"`],
        ],
    },
    {
        fault: 14,
        again: "a marker that was made anew is not told again",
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
        again: "only the marker says that a volume is held",
        edits: [only("member/recovery/epoch.sh", "epoch_record_rollback", "return 0")],
    },
    {
        fault: 20,
        again: "only the marker says that a member is held for another life",
        edits: [only("member/recovery/fence.sh", "fence_record_generation", "return 0")],
    },
    {
        fault: 21,
        again: "the number begins anew with each member",
        edits: [["member/recovery/epoch.sh", "seen=$(epoch_last_seen)", "seen=0"]],
    },
];

/** A copy of the shipped scripts without that mending. */
export function copyWithout({ fault, edits }: Reverted, folder: string): void {
    for (const name of scriptNames()) {
        let text = fs.readFileSync(path.join(SCRIPTS, name), "utf8");
        for (const [, from, to] of edits.filter(([file]) => file === name)) {
            if (text.split(from).length !== 2) {
                throw new Error(`fault ${fault}: ${name} does not have once what is to be taken back: ${from}`);
            }
            text = text.replace(from, () => to);
        }
        fs.mkdirSync(path.dirname(path.join(folder, name)), { recursive: true });
        fs.writeFileSync(path.join(folder, name), text);
    }
}
