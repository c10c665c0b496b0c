#!/bin/sh
# Special cases while an existing cluster is taken over: a StatefulSet that this program did not create (ADOPT), or a foreign
# cluster that these pods join (JOIN_EXISTING lists its client URLs).

# adoption_in_progress: whether a cluster is being taken over. Auth is not enabled until the setting is removed, because that
# cluster's clients have no password yet.
adoption_in_progress() {
    [ -n "${ADOPT:-}${JOIN_EXISTING:-}" ]
}

# adoption_name_conflicts: prints the members in LIST that have the name of one of our pods but another peer URL.
adoption_name_conflicts() {
    local i id line
    membership_own_members | while read -r i id; do
        line=$(membership_by_id "$id")
        if [ "$(membership_get peer-urls "$line")" != "$(pod_peer_url "$i")" ]; then membership_get name "$line"; fi
    done
}

# adoption_learner_flag: prints --learner, unless the adopted cluster still has etcd 3.3 members. etcd 3.3 does not support learners,
# and would disagree with the other members about who may vote.
adoption_learner_flag() {
    if [ -z "${ADOPT:-}" ] || ! etcd_http_get "$VOTER/version" | grep -q '"etcdcluster":"3[.][0-3][.]'; then echo --learner; fi
}

# adoption_await_compatible_version: delays a start on adopted data while the members run an incompatible version.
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

# adoption_is_compatible URL: whether the cluster at URL runs this etcd's minor version or the previous one; if not, it sets the status.
# Older members crash permanently on entries that this version writes. Also succeeds without an adoption or an answer.
adoption_is_compatible() {
    local own theirs
    if ! adoption_in_progress; then return 0; fi
    own=$(etcd --version | sed -n 's/^etcd Version: \([0-9]*[.][0-9]*\)[.].*/\1/p')
    theirs=$(etcd_http_get "$1/version" | sed -n 's/.*"etcdcluster":"\([0-9]*[.][0-9]*\)[.].*/\1/p')
    if [ -z "$theirs" ] || [ "${own%%.*}" != "${theirs%%.*}" ]; then return 0; fi
    case $((${own#*.} - ${theirs#*.})) in
        0 | 1) return 0 ;;
    esac
    log_reason wait-version "WAITING: this is etcd $own, but the existing cluster runs $theirs. etcd must be upgraded one minor version at a time, so it was not started. Set version to that minor version or the next one."
    return 1
}

# adoption_keeps_promotions: fails with a status if a member in JOIN_EXISTING runs one of UNJOINABLE_VERSIONS.
adoption_keeps_promotions() {
    local url version
    for url in ${JOIN_EXISTING:-}; do
        version=$(etcd_http_get "$url/version" | sed -n 's/.*"etcdserver":"\([0-9.]*\).*/\1/p')
        if printf '%s\n' "$version" | grep -Eqx "$UNJOINABLE_VERSIONS"; then
            log_reason wait-existing-cluster "WAITING to join the cluster that joinExisting names: $url runs etcd $version, which forgets that a learner was promoted. Nothing was changed there. Upgrade it to 3.5.20 or later, or run etcd-cluster migrate back and copy a snapshot. See docs/migration.md, 'Migrate with a snapshot'."
            return 1
        fi
        if [ -z "$version" ] && [ "$url" = "$VOTER" ]; then return 1; fi
    done
}

# adoption_publish_old_members: records how many members of the joined cluster remain. Until that is 0, Pulumi refuses to remove
# joinExisting.
adoption_publish_old_members() {
    if [ -z "${JOIN_EXISTING:-}" ] || ! etcd_read_members "$LOCAL_CLIENT_URL"; then return 0; fi
    cluster_state_set_if_changed old-members "$(adoption_count_old_members)"
}

# adoption_announce_join: records the number of old members before a new member starts. Without that record, Pulumi cannot know that one
# of this stack's pods may be a voter of the joined cluster.
adoption_announce_join() {
    if [ -z "${JOIN_EXISTING:-}" ] || cluster_state_set old-members "$(adoption_count_old_members)"; then return 0; fi
    log_reason wait-api "WAITING to join: ConfigMap $CLUSTER_STATE_NAME cannot be written: $KUBE_ERROR"
    return 1
}

# adoption_count_old_members: prints how many members in LIST are not our pods.
adoption_count_old_members() {
    echo $(($(membership_sorted | wc -l) - $(membership_own_members | wc -l)))
}
