#!/bin/sh
# What differs while a cluster of before is taken over: one whose members were made by hand (ADOPT), or a foreign one that ours join
# (JOIN_EXISTING has URLs of its members). Sourced by start.sh, never run.

# stays_open: whether auth is left off where it is: clients of a cluster that is taken over have no password yet. They need one when the setting
# is taken out.
stays_open() {
    [ -n "${ADOPT:-}${JOIN_EXISTING:-}" ]
}

# namesakes: prints the names of members in LIST that are called like our pods, and are elsewhere.
namesakes() {
    local i id line
    members_of_this_set | while read -r i id; do
        line=$(entry_with_id "$id")
        if [ "$(field 4 "$line")" != "$(peer_url_of "$i")" ]; then field 3 "$line"; fi
    done
}

# learner_flag: prints the flag by which a member is added without a vote; nothing while there are members of etcd 3.3, as may be while a cluster
# is adopted. They know no learners, and would not agree with the others on who may vote.
learner_flag() {
    if [ -z "${ADOPT:-}" ] || ! fetch "$VOTER/version" | grep -q '"etcdcluster":"3[.][0-3][.]'; then echo --learner; fi
}

# await_close_version: before etcd starts on data that was adopted: waits while members run a version from which etcd does not upgrade to this one.
await_close_version() {
    local i
    if [ -z "${ADOPT:-}" ]; then return 0; fi
    for i in $(others "$(known_size)"); do
        until is_close "$(client_url_of "$i")"; do
            phase waiting
            sleep 2
        done
    done
}

# is_close URL: whether the cluster of that member is of this etcd's own minor, or of the one before; says so where not. Members of still older ones
# end for good when they meet what this one writes. Yes where nothing is taken over, or nobody answers.
is_close() {
    local own theirs
    if ! stays_open; then return 0; fi
    own=$(etcd --version | sed -n 's/^etcd Version: \([0-9]*[.][0-9]*\)[.].*/\1/p')
    theirs=$(fetch "$1/version" | sed -n 's/.*"etcdcluster":"\([0-9]*[.][0-9]*\)[.].*/\1/p')
    if [ -z "$theirs" ] || [ "${own%%.*}" != "${theirs%%.*}" ]; then return 0; fi
    case $((${own#*.} - ${theirs#*.})) in
        0 | 1) return 0 ;;
    esac
    status "WAITING: this is etcd $own, and the cluster that is taken over is of $theirs. etcd is upgraded one minor at a time, so nothing is started. Set version to the minor of that cluster, or to the next one."
    return 1
}
