#!/bin/sh
# What differs while a cluster of before is taken over: one whose members were made by hand (ADOPT), or a foreign one that ours join
# (JOIN_EXISTING has URLs of its members).
#
# Sets: no globals

# adoption_in_progress: whether auth is left off where it is: clients of a cluster that is taken over have no password yet. They need one when the setting
# is taken out.
adoption_in_progress() {
    [ -n "${ADOPT:-}${JOIN_EXISTING:-}" ]
}

# adoption_name_conflicts: prints the names of members in LIST that are called like our pods, and are elsewhere.
adoption_name_conflicts() {
    local i id line
    membership_own_members | while read -r i id; do
        line=$(membership_by_id "$id")
        if [ "$(membership_field 4 "$line")" != "$(pod_peer_url "$i")" ]; then membership_field 3 "$line"; fi
    done
}

# adoption_learner_flag: prints the flag by which a member is added without a vote; nothing while there are members of etcd 3.3, as may be while a cluster
# is adopted. They know no learners, and would not agree with the others on who may vote.
adoption_learner_flag() {
    if [ -z "${ADOPT:-}" ] || ! etcd_http_get "$VOTER/version" | grep -q '"etcdcluster":"3[.][0-3][.]'; then echo --learner; fi
}

# adoption_await_compatible_version: before etcd starts on data that was adopted: waits while members run a version from which etcd does not upgrade to this one.
adoption_await_compatible_version() {
    local i
    if [ -z "${ADOPT:-}" ]; then return 0; fi
    for i in $(pod_other_ordinals "$(cluster_state_max_members)"); do
        until adoption_is_compatible "$(pod_client_url "$i")"; do
            log_phase waiting
            sleep 2
        done
    done
}

# adoption_is_compatible URL: whether the cluster of that member is of this etcd's own minor, or of the one before; says so where not. Members of still older ones
# end for good when they meet what this one writes. Yes where nothing is taken over, or nobody answers.
adoption_is_compatible() {
    local own theirs
    if ! adoption_in_progress; then return 0; fi
    own=$(etcd --version | sed -n 's/^etcd Version: \([0-9]*[.][0-9]*\)[.].*/\1/p')
    theirs=$(etcd_http_get "$1/version" | sed -n 's/.*"etcdcluster":"\([0-9]*[.][0-9]*\)[.].*/\1/p')
    if [ -z "$theirs" ] || [ "${own%%.*}" != "${theirs%%.*}" ]; then return 0; fi
    case $((${own#*.} - ${theirs#*.})) in
        0 | 1) return 0 ;;
    esac
    log_status "WAITING: this is etcd $own, and the cluster that is taken over is of $theirs. etcd is upgraded one minor at a time, so nothing is started. Set version to the minor of that cluster, or to the next one."
    return 1
}
