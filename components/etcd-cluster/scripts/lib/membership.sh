#!/bin/sh
# shellcheck disable=SC2034 # other modules read these globals
# Queries on the member list, and member removal.
# LIST has the format of `etcdctl member list`: one member per line, with fields separated by ", ":
#   id (hex), state (started|unstarted), name, peer-urls, client-urls, learner (true|false)
# Whole fields are compared, because "unstarted" contains "started" and etcd-10 contains etcd-1. IDs are compared as text (`id
# ""`): awk reads 25678963e534404 as an infinite number, which busybox finds unequal to itself.
#
# Sets: CTL_ERROR

# membership_awk ARGS...: runs awk on LIST, for this module only.
membership_awk() {
    printf '%s\n' "$LIST" | awk -F ', ' "$@"
}

# membership_by_url URL, membership_by_id ID, membership_by_name NAME: print the matching line of LIST, or nothing.
membership_by_url() {
    membership_awk -v url="$1" '{ n = split($4, urls, ","); for (i = 1; i <= n; i++) if (urls[i] == url) { print; exit } }'
}
membership_by_id() {
    membership_awk -v id="$1" '$1 == id "" { print; exit }'
}
membership_by_name() {
    membership_awk -v name="$1" '$3 == name { print; exit }'
}

# membership_get FIELD LINE: prints that field of a line of the list.
membership_get() {
    local field rest="$2, "
    for field in id state name peer-urls client-urls learner; do
        if [ "$field" = "$1" ]; then printf '%s\n' "${rest%%, *}"; fi
        rest=${rest#*, }
    done
}

# membership_is_started LINE, membership_is_learner LINE: whether that member has started, or is a learner.
membership_is_started() {
    [ "$(membership_get state "$1")" = started ]
}
membership_is_learner() {
    [ "$(membership_get learner "$1")" = true ]
}

# membership_has_unstarted: whether LIST has a member that never started.
membership_has_unstarted() {
    membership_awk '$2 != "started" { found = 1 } END { exit !found }'
}

# membership_ids: prints each member's ID after a space.
membership_ids() {
    membership_awk '{ printf " %s", $1 }'
}

# membership_other_learner ID: prints the line of a learner other than that member, or nothing.
membership_other_learner() {
    membership_awk -v id="$1" '$6 == "true" && $1 != id "" { print; exit }'
}

# membership_voter_urls: prints the client URL of each started voter, one per line.
membership_voter_urls() {
    membership_awk '$2 == "started" && $6 != "true" { split($5, urls, ","); print urls[1] }'
}

# membership_sorted: prints LIST in the order of the names.
membership_sorted() {
    printf '%s\n' "$LIST" | sort -t , -k 3
}

# membership_own_members: prints "ORDINAL ID" for each member in LIST that belongs to this StatefulSet, highest ordinal first.
membership_own_members() {
    printf '%s\n' "$LIST" | membership_to_ordinals | sort -rn
}

# membership_ordinals LINES: prints the ordinal of each member in LINES that belongs to this StatefulSet.
membership_ordinals() {
    printf '%s\n' "$1" | membership_to_ordinals | cut -d ' ' -f 1
}

# membership_to_ordinals: prints "ORDINAL ID" for each input line that names a pod of this StatefulSet, and skips foreign members.
# An unstarted member has no name yet, so the host of its peer URL is used.
membership_to_ordinals() {
    awk -F ', ' -v set="$SET_NAME" '
        {
            name = $3
            if (name == "") { name = $4; sub(/^[a-z]+:\/\//, "", name); sub(/[.:].*$/, "", name) }
            if (substr(name, 1, length(set) + 1) != set "-") next
            ordinal = substr(name, length(set) + 2)
            if (ordinal ~ /^(0|[1-9][0-9]*)$/) print ordinal, $1
        }'
}

# membership_initial_cluster: prints LIST as a value for --initial-cluster. etcd matches peer URLs and only needs distinct names.
# Unstarted members have no name, so names are built from the URL's host and the line number.
membership_initial_cluster() {
    membership_awk -v me="$POD_NAME" -v mine="$(pod_peer_url "$ORDINAL")" '
        {
            n = split($4, urls, ",")
            for (i = 1; i <= n; i++) {
                name = urls[1]; sub(/^[a-z]+:\/\//, "", name); sub(/[.:].*$/, "", name)
                if (urls[i] == mine) name = me; else name = name "-member-" NR
                printf "%s%s=%s", sep, name, urls[i]; sep = ","
            }
        }'
}

# membership_quorum_survives ID: whether a majority of the voters that would remain without that member serve right now. Removing
# a learner is always safe.
membership_quorum_survives() {
    local serving
    if membership_is_learner "$(membership_by_id "$1")"; then return 0; fi
    membership_voters_without "$1" >"$SCRATCH_DIR/voters.$$"
    serving=$(text_filter_parallel membership_voter_serves <"$SCRATCH_DIR/voters.$$" | wc -l)
    [ "$serving" -gt $(($(wc -l <"$SCRATCH_DIR/voters.$$") / 2)) ]
}

# membership_voters_without ID: prints the lines of LIST for all voters except the member ID.
membership_voters_without() {
    membership_awk -v id="$1" '$1 != id "" && $6 != "true"'
}

# membership_voter_serves LINE: whether that voter is started and serves. A foreign member cannot be asked, so being started is
# enough. Alarm CORRUPT is ignored, because it takes no vote away.
membership_voter_serves() {
    local i
    if ! membership_is_started "$1"; then return 1; fi
    i=$(membership_ordinals "$1")
    [ -z "$i" ] || etcd_serves "$i" --ignore-corruption
}

# membership_remove ENDPOINT ID: the only function that removes a member. It refuses if the quorum would be lost; etcd's
# strict-reconfig-check does the same based on live connections.
membership_remove() {
    if ! membership_quorum_survives "$2"; then
        CTL_ERROR="member $2 was not removed: the remaining healthy voters would not have a quorum"
        return 1
    fi
    log "removing member $2 from $(membership_awk '{ printf "%s%s %s %s", sep, $3 == "" ? $4 : $3, $1, $6 == "true" ? "learner" : $2; sep = "; " }')"
    etcd_ctl "$1" member remove "$2" >/dev/null
}
