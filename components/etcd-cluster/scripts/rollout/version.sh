#!/bin/sh
# Reasons why a member cannot move to the desired etcd version yet, from its metrics and the cluster-state ConfigMap.

# version_unreadable_data ORDINALS...: prints which of these pods run a newer minor version and hold data that the desired version
# cannot read. After an upgrade that never reached all members, the cluster version is still the old one and the data is readable.
version_unreadable_data() {
    local i desired downgrade server hint=''
    desired=$(cluster_state_get etcd-minor)
    if [ -z "$desired" ]; then return 0; fi
    downgrade=$(cluster_state_get downgrade)
    if [ -n "$downgrade" ]; then hint=" (downgrade: $downgrade)"; fi
    for i in "$@"; do
        if etcd_http_get "$(pod_metrics_url "$i")/metrics" >"$SCRATCH_DIR/metrics.$$"; then
            server=$(version_from_metrics server)
            if ! text_is_older_minor "$desired" "$server"; then continue; fi
            # Since 3.6, etcd reports a storage version, which follows the cluster version after a delay.
            if [ "$(version_from_metrics cluster)" = "$desired" ] && { text_is_older_minor "$server" 3.6 || [ "$(cluster_state_get "storage-$i")" = "$desired" ]; }; then continue; fi
        elif [ -z "$downgrade" ] || [ "$(cluster_state_get "storage-$i")" = "$desired" ]; then
            continue
        fi
        printf 'the data of %s-%s cannot be read by etcd %s yet%s; ' "$SET_NAME" "$i" "$desired" "$hint"
    done
}

# version_from_metrics server|cluster: prints that minor version from the metrics just read. Old versions remain with value 0.
version_from_metrics() {
    sed -n "s/^etcd_${1}_version{${1}_version=\"\([0-9]*[.][0-9]*\)[^0-9].* 1$/\1/p" "$SCRATCH_DIR/metrics.$$"
}

# version_v2_blockers ORDINALS...: prints which of these pods have v2 data that keeps the desired etcd from starting. An unready
# pod may never run the check, so the rollout does not wait for its result.
version_v2_blockers() {
    local i found see="see docs/migration.md, 'The v2 API'"
    if ! text_is_older_minor 3.5 "$(cluster_state_get etcd-minor)"; then return 0; fi
    for i in "$@"; do
        found=$(cluster_state_get "v2-$i")
        case $found in
            '' | none) ;;
            unchecked) if pods_is_ready "$i"; then printf '%s-%s has not checked for v2 API data yet; ' "$SET_NAME" "$i"; fi ;;
            unreadable) printf '%s-%s cannot scan its WAL for v2 API data, probably because it is too long: lower snapshot-count first (%s); ' "$SET_NAME" "$i" "$see" ;;
            served) printf '%s-%s serves the v2 API: revert version, unset enableV2 and run pulumi up before upgrading to etcd 3.6; ' "$SET_NAME" "$i" ;;
            *) printf '%s-%s holds v2 API data (%s), which keeps etcd 3.6 from starting: %s. A recreated pod cannot start until the data is removed, so revert version if that takes time; ' "$SET_NAME" "$i" "$found" "$see" ;;
        esac
    done
}
