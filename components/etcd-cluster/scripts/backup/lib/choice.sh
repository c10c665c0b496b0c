#!/bin/sh
# shellcheck disable=SC2034 # other modules read these globals
# Which backup is meant. Pure: names of files in, one of them out.
#
# Below the destination a backup is NAME/CLUSTER/STEM.db with its manifest STEM.json: the name and the ID of the cluster that it is of. That ID is
# another one after each recovery, and several clusters may have one name; so a time says which backup is meant only within one ID.
#
# Sets: CHOSEN WHY

# choice_verified_backups: reads the paths of files, prints "REVISION TIME PATH" for each backup that has its manifest, the newest last; PATH has no ending.
# Which is newest the revision says, as a clock may have been wrong.
choice_verified_backups() {
    awk '
        /^[^\/]+\/[0-9a-f]+\/[0-9]{8}T[0-9]{6}Z-[0-9]+-[0-9a-f]{8}-[0-9a-f]{4}-[0-9a-f]{4}-[0-9a-f]{4}-[0-9a-f]{12}[.](db|json)$/ {
            path = $0; sub(/[.][a-z]*$/, "", path)
            if (++files[path] < 2) next
            stem = path; sub(/^.*\//, "", stem)
            split(stem, part, "-")
            print part[2], part[1], path
        }' | sort -k 1,1n -k 2,2
}

# choice_resolve WANTED CLUSTER FILE: sets CHOSEN, a path, by the lines of `choice_verified_backups` in that file; fails with WHY. WANTED is latest, a time like
# 20261127T030000Z, or the name of a backup. CLUSTER is the ID of the cluster that is to go on, or `none` if the marker knows none.
choice_resolve() {
    local wanted="$1" cluster="$2" all="$3" ours candidates clusters
    CHOSEN=$(awk -v stem="$wanted" '{ n = split($3, part, "/") } part[n] == stem { print $3 }' "$all")
    if [ -n "$CHOSEN" ]; then return 0; fi
    ours=$(awk -v set="$SET_NAME" '{ split($3, part, "/") } part[1] == set' "$all")
    if [ -z "$ours" ]; then
        WHY="there is no proven backup of $SET_NAME$(choice_other_names "$all")"
        return 1
    fi
    case $wanted in
        latest) candidates=$ours ;;
        ????????T??????Z) candidates=$(printf '%s\n' "$ours" | awk -v time="$wanted" '$2 <= time ""') ;;
        *)
            WHY="there is no proven backup $wanted; the newest is $(printf '%s\n' "$ours" | choice_backup_names | tail -n 1)"
            return 1
            ;;
    esac
    if [ -z "$candidates" ]; then
        WHY="no proven backup of $SET_NAME is of $wanted or before; the oldest is $(printf '%s\n' "$ours" | sort -k 2,2 | choice_backup_names | head -n 1)"
        return 1
    fi
    clusters=$(printf '%s\n' "$candidates" | awk '{ split($3, part, "/") } !seen[part[2]]++ { print part[2] }')
    if [ "$cluster" = none ] && [ "$(printf '%s\n' "$clusters" | wc -l)" -eq 1 ]; then cluster=$clusters; fi
    ours=$(printf '%s\n' "$candidates" | awk -v id="$cluster" '{ split($3, part, "/") } part[2] == id ""')
    CHOSEN=$(printf '%s\n' "$ours" | awk '{ path = $3 } END { print path }')
    if [ -n "$CHOSEN" ]; then
        choice_is_newest_by_time "$ours"
        return
    fi
    if [ "$cluster" = none ]; then
        WHY="there are backups of several clusters called $SET_NAME"
    else
        WHY="there is no such backup of this cluster, whose ID is $cluster, but of others called $SET_NAME, or of itself before a recovery"
    fi
    WHY="$WHY. Say which one is meant, by recoverSnapshot backup:NAME; the newest of each: $(choice_newest_per_cluster "$candidates")"
    return 1
}

# choice_is_newest_by_time LINES: whether the last one, which has the highest revision, was made last as well. Where volumes were put back, or one member
# went on alone, revisions went back too, and what was given up then must not return unasked. Fails with WHY.
choice_is_newest_by_time() {
    local highest latest
    highest=$(printf '%s\n' "$1" | tail -n 1 | choice_backup_names)
    latest=$(printf '%s\n' "$1" | sort -s -k 2,2 | tail -n 1 | choice_backup_names)
    if [ "${highest%%-*}" = "${latest%%-*}" ]; then return 0; fi
    WHY="it is not clear which backup is the newest: $latest was made last, and $highest has more revisions. So the cluster went back in time between them (volumes that were put back, a member that went on alone), or a clock did. Say which one is meant, by recoverSnapshot backup:NAME"
    return 1
}

# choice_other_names FILE: whose backups there are instead.
choice_other_names() {
    awk '{ split($3, part, "/") } !seen[part[1]]++ { printf "%s%s", (n++ ? ", " : "; there are some of "), part[1] }' "$1"
}

# choice_backup_names: reads lines of `choice_verified_backups`, prints for each the name of the backup.
choice_backup_names() {
    awk '{ n = split($3, part, "/"); print part[n] }'
}

# choice_newest_per_cluster LINES: the name of the newest backup of each cluster ID, in one line.
choice_newest_per_cluster() {
    printf '%s\n' "$1" | awk '
        { n = split($3, part, "/"); newest[part[2]] = part[n] }
        END { for (id in newest) { printf "%s%s (cluster %s)", sep, newest[id], id; sep = ", " } }'
}
