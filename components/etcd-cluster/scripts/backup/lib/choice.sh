#!/bin/sh
# shellcheck disable=SC2034 # other modules read these globals
# Resolves the backup that a restore requests, from paths alone.
#
# A backup's files are in NAME/CLUSTER_ID/. Every recovery changes the cluster ID, and several clusters may share a name, so a time
# identifies a backup only within one ID. That is the cluster's own, or else the newest one that it had before a recovery.
#
# Sets: AMBIGUOUS CHOSEN WHY

# choice_verified_backups: reads file paths and prints "REVISION TIME PATH" for each backup that has a manifest. PATH has no
# extension. Sorts by revision, because a clock may have been wrong.
choice_verified_backups() {
    names_of_backups | awk '
        /^[^\/]+\/[0-9a-f]+\/[^\/]+$/ {
            path = $0; sub(/[.][a-z.]*$/, "", path)
            if (seen[path, /json$/]++ || ++files[path] < 2) next
            stem = path; sub(/^.*\//, "", stem)
            split(stem, part, "-")
            print part[2], part[1], path
        }' | sort -k 1,1n -k 2,2
}

# choice_manifest_paths: reads the output of choice_verified_backups, and prints the path of each manifest.
choice_manifest_paths() {
    awk '{ print $3 ".json" }'
}

# choice_resolve SELECTOR CLUSTER FILE [IDS]: sets CHOSEN to a path from FILE, the output of choice_verified_backups; fails with WHY.
# SELECTOR is latest, a time like 20261127T030000Z, or a backup name. CLUSTER is the ID of the cluster to restore, or `none` if
# unknown. IDS are its previous ones, newest first.
choice_resolve() {
    local selector="$1" cluster="$2" all="$3" own candidates clusters id
    CHOSEN=$(awk -v stem="$selector" '{ n = split($3, part, "/") } part[n] == stem { print $3 }' "$all")
    if [ -n "$CHOSEN" ]; then return 0; fi
    own=$(awk -v set="$SET_NAME" '{ split($3, part, "/") } part[1] == set' "$all")
    if [ -z "$own" ]; then
        WHY="there is no verified backup of $SET_NAME$(choice_other_names "$all")"
        return 1
    fi
    case $selector in
        latest) candidates=$own ;;
        ????????T??????Z) candidates=$(printf '%s\n' "$own" | awk -v time="$selector" '$2 <= time ""') ;;
        *)
            WHY="there is no verified backup named $selector; the newest is $(printf '%s\n' "$own" | choice_backup_names | tail -n 1)"
            return 1
            ;;
    esac
    if [ -z "$candidates" ]; then
        WHY="no verified backup of $SET_NAME was taken at or before $selector; the oldest is $(printf '%s\n' "$own" | sort -k 2,2 | choice_backup_names | head -n 1)"
        return 1
    fi
    # Clusters without a backup of that time count too, because the user may mean one of them.
    clusters=$(printf '%s\n' "$own" | awk '{ split($3, part, "/") } !seen[part[2]]++ { print part[2] }')
    if [ "$cluster" = none ] && [ "$(printf '%s\n' "$clusters" | wc -l)" -eq 1 ]; then cluster=$clusters; fi
    for id in "$cluster" ${4:-}; do
        own=$(printf '%s\n' "$candidates" | awk -v id="$id" '{ split($3, part, "/") } part[2] == id ""')
        if [ -n "$own" ]; then break; fi
    done
    CHOSEN=$(printf '%s\n' "$own" | awk '{ path = $3 } END { print path }')
    if [ -n "$CHOSEN" ]; then
        choice_is_newest_by_time "$own"
        return
    fi
    if [ "$cluster" = none ]; then
        WHY="the store has backups of several clusters named $SET_NAME"
    else
        WHY="no backup matches this cluster (ID $cluster); the matches predate a restore or belong to other clusters named $SET_NAME"
    fi
    WHY="$WHY. Choose one by setting recoverSnapshot to backup:NAME. Newest per cluster: $(choice_newest_per_cluster "$candidates"). etcd-cluster backup list shows the namespace and stack of each"
    return 1
}

# choice_is_newest_by_time LINES: whether the backup with the highest revision is also the latest; fails with WHY, and with
# the latest in AMBIGUOUS. A volume rollback or a recovery from one member lowers the revision, and the writes discarded
# then must not return by accident.
choice_is_newest_by_time() {
    local highest latest
    highest=$(printf '%s\n' "$1" | tail -n 1 | choice_backup_names)
    latest=$(printf '%s\n' "$1" | sort -s -k 2,2 | tail -n 1 | choice_backup_names)
    if [ "${highest%%-*}" = "${latest%%-*}" ]; then return 0; fi
    AMBIGUOUS=$latest
    WHY="the newest backup is ambiguous: $latest was taken last, but $highest has a higher revision. Between them, volumes were rolled back, the cluster was recovered from one member, or a clock was wrong. Choose one by setting recoverSnapshot to backup:NAME"
    return 1
}

# choice_other_names FILE: prints the cluster names that do have backups, as the end of a sentence.
choice_other_names() {
    awk '{ split($3, part, "/") } !seen[part[1]]++ { printf "%s%s", (n++ ? ", " : "; the store has backups of "), part[1] }' "$1"
}

# choice_backup_names: reads lines of choice_verified_backups and prints the backup names.
choice_backup_names() {
    awk '{ n = split($3, part, "/"); print part[n] }'
}

# choice_newest_per_cluster LINES: prints the newest backup of each cluster ID, on one line.
choice_newest_per_cluster() {
    printf '%s\n' "$1" | awk '
        { n = split($3, part, "/"); newest[part[2]] = part[n] }
        END { for (id in newest) { printf "%s%s (cluster %s)", sep, newest[id], id; sep = ", " } }'
}
