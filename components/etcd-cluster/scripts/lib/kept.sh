#!/bin/sh
# The confirmation that lets a stack use the volumes that `pulumi destroy` has kept: ORDINAL-UID for each PVC, with the first eight
# digits of its UID, separated by commas. It must match recovery/kept-volumes.ts.
#
# Sets: no globals

# kept_list ORDINALS...: prints the confirmation for those of these pods' PVCs that exist. Fails if it finds none.
kept_list() {
    local i names=''
    for i in "$@"; do names="$names datadir-$SET_NAME-$i"; done
    # shellcheck disable=SC2086 # one word per PVC
    kube get persistentvolumeclaims $names --ignore-not-found --no-headers -o custom-columns=NAME:.metadata.name,UID:.metadata.uid >"$SCRATCH_DIR/kept.$$" || return 1
    awk '{ sub(/^.*-/, "", $1); printf "%s%s-%s", (NR > 1 ? "," : ""), $1, substr($2, 1, 8) } END { exit !NR }' "$SCRATCH_DIR/kept.$$"
}

# kept_is_confirmed: whether confirmKeptVolumes names this pod's PVC. Read the cluster state first.
kept_is_confirmed() {
    local own
    own=$(kept_list "$ORDINAL") && text_contains ",$own," ",$(cluster_state_get kept-volumes),"
}

# kept_command: prints the command that confirms all PVCs.
kept_command() {
    local list
    # shellcheck disable=SC2046 # one word per ordinal
    list=$(kept_list $(pod_ordinals "$MAX_REPLICAS")) || return 1
    printf 'pulumi config set --plaintext confirmKeptVolumes %s && pulumi up' "$list"
}

# kept_context_guard: prints a command that succeeds only where the first PVC of the last kept_list exists. A pod does not know the
# name of the reader's context, and another cluster may have PVCs of the same names.
kept_context_guard() {
    printf 'kubectl -n %s get pvc -o yaml | grep %s' "$POD_NAMESPACE" "$(awk '{ print $2; exit }' "$SCRATCH_DIR/kept.$$")"
}

# kept_steps: prints how to keep the data, and how to start empty.
kept_steps() {
    local keep pvcs kubectl="kubectl -n $POD_NAMESPACE"
    if ! keep=$(kept_command); then
        printf 'The PVCs cannot be read, so run etcd-cluster doctor for the next step.'
        return
    fi
    pvcs=$(awk '{ printf "%s ", $1 }' "$SCRATCH_DIR/kept.$$")
    printf 'To keep the data: "%s". ' "$keep"
    printf 'To delete it for good and start empty, in this Kubernetes context: "%s && %s delete pvc %s--wait=false && %s delete pod -l app=etcd,k8s-app=%s && pulumi up".' \
        "$(kept_context_guard)" "$kubectl" "$pvcs" "$kubectl" "$SET_NAME"
}
