#!/bin/sh
# Why a member cannot move to the desired etcd version yet, from what the members have published.
#
# Sets: no globals

# version_unreadable_data ORDINALS...: for the rollout: prints which of these pods run a newer minor than the wanted one, and hold data that it cannot read.
# An upgrade that never reached all members has left the cluster at the version before, and its data readable.
version_unreadable_data() {
    local i wanted asked server hint=''
    wanted=$(cluster_state_get etcd-minor)
    if [ -z "$wanted" ]; then return 0; fi
    asked=$(cluster_state_get downgrade)
    if [ -n "$asked" ]; then hint=" (downgrade: $asked)"; fi
    for i in "$@"; do
        if etcd_http_get "$(pod_metrics_url "$i")/metrics" >"$STATE_DIR/metrics.$$"; then
            server=$(version_from_metrics server)
            if ! text_is_older_minor "$wanted" "$server"; then continue; fi
            # Since 3.6 etcd says which version can read its data, and brings it into that form some time after the cluster has the version.
            if [ "$(version_from_metrics cluster)" = "$wanted" ] && { text_is_older_minor "$server" 3.6 || [ "$(cluster_state_get "storage-$i")" = "$wanted" ]; }; then continue; fi
        elif [ -z "$asked" ] || [ "$(cluster_state_get "storage-$i")" = "$wanted" ]; then
            continue
        fi
        printf 'the data of %s-%s cannot be read by etcd %s yet%s; ' "$SET_NAME" "$i" "$wanted" "$hint"
    done
}

# version_from_metrics server|cluster: that version in the metrics just read, as 3.6. Those of before stay there, with a 0.
version_from_metrics() {
    sed -n "s/^etcd_${1}_version{${1}_version=\"\([0-9]*[.][0-9]*\)[^0-9].* 1$/\1/p" "$STATE_DIR/metrics.$$"
}

# version_v2_blockers ORDINALS...: for the rollout: prints which of these pods hold data beside which the wanted etcd does not start. One that is not
# Ready may never look.
version_v2_blockers() {
    local i found see="see docs/migration.md, 'The v2 API'"
    if ! text_is_older_minor 3.5 "$(cluster_state_get etcd-minor)"; then return 0; fi
    for i in "$@"; do
        found=$(cluster_state_get "v2-$i")
        case $found in
            '' | none) ;;
            unchecked) if [ "$(pods_field "$i" 4)" = True ]; then printf '%s-%s has yet to look for data of the v2 API; ' "$SET_NAME" "$i"; fi ;;
            unreadable) printf '%s-%s cannot look through its log for data of the v2 API, mostly because it is long: lower snapshot-count first, %s; ' "$SET_NAME" "$i" "$see" ;;
            served) printf '%s-%s serves the v2 API: set version back, take enableV2 out, and pulumi up, before etcd 3.6; ' "$SET_NAME" "$i" ;;
            *) printf '%s-%s holds data of the v2 API (%s), beside which etcd 3.6 does not start: %s. Until then a pod that is lost cannot start anew: set version back if this takes time; ' "$SET_NAME" "$i" "$found" "$see" ;;
        esac
    done
}
