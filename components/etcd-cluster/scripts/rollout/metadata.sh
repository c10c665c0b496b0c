#!/bin/sh
# Applies the user's labels and annotations to the PVCs, because a StatefulSet's PVC template is immutable. PVC_METADATA holds
# them as JSON fields in base64, so that Kubernetes expands no $(NAME) in them.

PVC_METADATA=${PVC_METADATA:-}

# metadata_apply: applies PVC_METADATA server-side, which also removes the labels and annotations of an earlier rollout.
metadata_apply() {
    local i
    if [ -z "$PVC_METADATA$(cluster_state_get pvc-metadata)" ]; then return 0; fi
    cluster_state_set pvc-metadata applied || return 1
    for i in $(pod_ordinals "$STS_REPLICAS"); do
        printf '{"apiVersion":"v1","kind":"PersistentVolumeClaim","metadata":{%s"name":"datadir-%s-%s"}}\n' \
            "$(printf '%s' "$PVC_METADATA" | base64 -d)" "$SET_NAME" "$i" >"$SCRATCH_DIR/pvc-metadata"
        kube apply --server-side --field-manager=etcd-rollout --force-conflicts --validate=false -f "$SCRATCH_DIR/pvc-metadata" >/dev/null || return 1
    done
    if [ -z "$PVC_METADATA" ]; then cluster_state_set pvc-metadata ''; fi
}
