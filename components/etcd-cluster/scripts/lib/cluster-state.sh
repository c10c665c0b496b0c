#!/bin/sh
# The cluster-state ConfigMap, which pods write and Pulumi does not, and the request ConfigMap, which Pulumi writes and pods only read.
# ../README.md lists their keys.
#
# Sets: CLUSTER_STATE_SEEN KUBE_ERROR STS_SEEN

RECOVER_FROM=etcd-cluster/recover-from    # the annotation of the request ConfigMap that holds Pulumi's request
BOOTSTRAPPED=etcd-cluster/bootstrapped    # the annotation of the cluster-state ConfigMap that outlasts its data
CLUSTER_STATE_SEEN=no STS_SEEN=no         # which objects the last cluster_state_read_with_statefulset found

# cluster_state_read_with_statefulset: cluster_state_read and kube_read_statefulset in one call, because every kubectl call costs
# 0.1 s of CPU. Fails if either object is missing; CLUSTER_STATE_SEEN and STS_SEEN say which was found.
cluster_state_read_with_statefulset() {
    local answer
    CLUSTER_STATE_SEEN=no STS_SEEN=no
    if cluster_state_read "statefulset/$SET_NAME"; then CLUSTER_STATE_SEEN=yes; fi
    answer=$(cluster_state_get statefulset)
    # shellcheck disable=SC2086 # seven words by construction
    if [ -n "$answer" ] && kube_parse_statefulset $answer; then STS_SEEN=yes; fi
    if [ -z "$answer" ] && [ "$CLUSTER_STATE_SEEN" = yes ]; then
        KUBE_ERROR="Error from server (NotFound): statefulsets.apps \"$SET_NAME\" not found"
    fi
    [ "$CLUSTER_STATE_SEEN" = yes ] && [ "$STS_SEEN" = yes ]
}

# cluster_state_await CODE STATUS: retries cluster_state_read_with_statefulset until it succeeds. Meanwhile the pod's status is STATUS
# and the error.
cluster_state_await() {
    until cluster_state_read_with_statefulset; do
        log_phase waiting
        log_reason "$1" "$2; ConfigMap $CLUSTER_STATE_NAME or the StatefulSet cannot be read: $KUBE_ERROR. If it was deleted, run pulumi up --refresh --target '**etcd:*:*Cluster**' to recreate it."
        sleep 2
    done
}

# cluster_state_read [OBJECT]: fetches the ConfigMaps for cluster_state_get, and the StatefulSet if OBJECT names it. Sets KUBE_ERROR and
# fails if they are unreadable. A missing request ConfigMap counts as no request. Pods can write anything to the cluster state and must
# not be able to forge a request, so data keys that shadow a derived key (see ../README.md) are dropped, and values are quoted onto one line.
cluster_state_read() {
    local template
    # shellcheck disable=SC2016 # the $ signs belong to the template
    {
        template='{{$request := ""}}{{$at := ""}}{{$current := ""}}{{range .items}}{{if eq .kind "StatefulSet"}}statefulset {{.metadata.uid}} {{.spec.replicas}} {{.metadata.generation}}'
        template=$template' g{{with .status.observedGeneration}}{{.}}{{end}} p{{with .status.replicas}}{{.}}{{end}}'
        template=$template' d{{with .metadata.deletionTimestamp}}{{.}}{{end}}'
        template=$template' s{{with .metadata.annotations}}{{with index . "'$STORAGE_SIZE'"}}{{.}}{{end}}{{end}}{{"\n"}}'
        template=$template'{{else if eq .metadata.name "'$COMMAND_NAME'"}}{{with .data}}{{if eq (print .supersedes) $request}}{{$request = ""}}{{end}}'
        template=$template'{{if eq (print (index . "valid-for")) $at}}{{$request = print .request}}{{"commanded yes\n"}}{{with .expires}}{{printf "expires %q\n" .}}{{end}}{{end}}{{end}}'
        template=$template'{{else}}{{$state := eq .metadata.name "'$CLUSTER_STATE_NAME'"}}{{if not $state}}{{$at = .metadata.resourceVersion}}{{end}}'
        template=$template'{{if $state}}{{$current = .metadata.uid}}{{$uid := .metadata.uid}}{{with .metadata.annotations}}{{with index . "'$BOOTSTRAPPED'"}}{{$uid = print $uid "-" .}}{{end}}{{end}}'
        template=$template'{{printf "version %s\nuid %q\n" .metadata.resourceVersion $uid}}{{range $k, $v := .data}}'
        template=$template'{{if not (eq $k "version" "uid" "recover-from" "accept-volumes" "size-at-formation" "etcd-minor" "bootstrap-in" "kept-volumes" "statefulset" "configured" "commanded" "expires")}}{{$k}} {{printf "%q\n" $v}}{{end}}{{end}}{{end}}'
        template=$template'{{if not $state}}{{range $k, $v := .metadata.annotations}}'
        template=$template'{{if eq $k "'$RECOVER_FROM'"}}{{$request = $v}}configured {{printf "%q\n" $v}}{{else if eq $k "etcd-cluster/accept-volumes" "etcd-cluster/size-at-formation" "etcd-cluster/etcd-minor" "etcd-cluster/bootstrap-in" "etcd-cluster/kept-volumes"}}'
        template=$template'{{slice $k 13}} {{printf "%q\n" $v}}{{end}}{{end}}{{end}}'
        template=$template'{{if and $request (not $state)}}{{with index .metadata.annotations "etcd-cluster/restore-in"}}{{if ne . $current}}{{$request = ""}}{{end}}{{end}}{{end}}'
        template=$template'{{end}}{{end}}{{with $request}}recover-from {{printf "%q\n" .}}{{end}}'
    }
    kube get "configmap/$CLUSTER_STATE_NAME" "configmap/$REQUEST_NAME" "configmap/$COMMAND_NAME" "$@" --ignore-not-found -o "go-template=$template" >"$STATE_DIR/cluster-state.$$" || return 1
    if [ -z "$(cluster_state_get version)" ]; then
        KUBE_ERROR="Error from server (NotFound): configmaps \"$CLUSTER_STATE_NAME\" not found"
        return 1
    fi
}

# cluster_state_get KEY: prints the value from the last cluster_state_read, or nothing.
cluster_state_get() {
    awk -v key="$1" '$1 == key {
        sub(/^[^ ]+ /, "")
        if ($0 ~ /^".*"$/) { $0 = substr($0, 2, length($0) - 2); gsub(/\\"/, "\"") }
        print
        exit
    }' "$STATE_DIR/cluster-state.$$"
}

# cluster_state_patch JSON: applies a merge patch. Pods use their own field manager, because Pulumi's Kubernetes provider takes
# over the fields of managers named kubectl-*.
cluster_state_patch() {
    kube patch configmap "$CLUSTER_STATE_NAME" --field-manager=etcd-pods --type=merge -p "$1" >/dev/null
}

# cluster_state_set KEY VALUE [VERSION]: writes one key. With VERSION, it fails if the ConfigMap has changed since that version.
cluster_state_set() {
    local precondition=''
    if [ -n "${3:-}" ]; then precondition="\"metadata\":{\"resourceVersion\":\"$3\"},"; fi
    cluster_state_patch "{$precondition\"data\":{\"$1\":\"$2\"}}"
}

# cluster_state_compare_and_set DATA: writes keys (JSON without braces). Fails if the ConfigMap has changed since the last read.
cluster_state_compare_and_set() {
    cluster_state_patch "{\"metadata\":{\"resourceVersion\":\"$(cluster_state_get version)\"},\"data\":{$1}}"
}

# cluster_state_ensure KEY VALUE: writes the key only if its value differs. Fails with KUBE_ERROR.
cluster_state_ensure() {
    if [ "$(cluster_state_get "$1")" != "$2" ]; then cluster_state_set "$1" "$2"; fi
}

# cluster_state_set_if_changed KEY VALUE: like cluster_state_ensure, but ignores a failure. Use it only where the next poll repeats it.
cluster_state_set_if_changed() {
    cluster_state_ensure "$1" "$2" || true
}

# cluster_state_is_initialized: whether a pod has written the initial keys; see bootstrap_init_cluster_state.
cluster_state_is_initialized() {
    [ -n "$(cluster_state_get formed)" ] || text_is_number "$(cluster_state_get initialClusterSize)"
}

# cluster_state_may_bootstrap: whether Pulumi permits a bootstrap in this ConfigMap. Rendered YAML has no permit, because it has no UID.
cluster_state_may_bootstrap() {
    [ -z "$(cluster_state_get bootstrap-in)" ] || cluster_state_get bootstrap-in | grep -Fq -e "$(cluster_state_get uid)"
}

# cluster_state_due_survey: prints the value of backup.check if the bootstrap must wait for ../rollout/survey.sh, or else nothing. Fails
# if the StatefulSet cannot be read. The value is kept there, because a change to the request ConfigMap would rerun the rollout.
cluster_state_due_survey() {
    if [ -z "$(cluster_state_get bootstrap-in)" ] || [ -n "$(cluster_state_get surveyed)" ]; then return 0; fi
    if [ "$(cluster_state_get bootstrap-in | cut -s -d ' ' -f 2)" = "$(cluster_state_get uid)" ]; then return 0; fi
    kube get statefulset "$SET_NAME" -o "jsonpath={.metadata.annotations.$BACKUP_CHECK}"
}

# cluster_state_confirm_command: prints the command that starts an empty cluster in this ConfigMap.
cluster_state_confirm_command() {
    printf 'pulumi config set --plaintext confirmEmptyCluster %s && pulumi up' "$(cluster_state_get uid)"
}

# cluster_state_spend_permit: records the cluster ID outside the ConfigMap's data. That extends `uid`, so the permit no longer
# names this ConfigMap, even if someone empties it. It ignores a failure, because the next poll repeats it.
cluster_state_spend_permit() {
    local id
    id=$(cluster_state_cluster_id)
    if [ -z "$id" ] || [ -z "$(cluster_state_get bootstrap-in)" ] || text_contains "-$id" "$(cluster_state_get uid)"; then return 0; fi
    cluster_state_patch "{\"metadata\":{\"annotations\":{\"$BOOTSTRAPPED\":\"$id\"}}}" || true
}

# cluster_state_cluster_id: prints the ID of the bootstrapped cluster, or nothing if none is recorded.
cluster_state_cluster_id() {
    cluster_state_get formed | grep -x '[0-9a-f]*' || true
}

# cluster_state_max_members: prints how many ordinals may hold a voter.
cluster_state_max_members() {
    local size initial
    size=$STS_REPLICAS
    if [ "$STS_PODS" -gt "$size" ]; then size=$STS_PODS; fi
    initial=$(cluster_state_get initialClusterSize)
    if text_is_number "$initial" && [ "$initial" -gt "$size" ]; then size=$initial; fi
    printf '%s' "$size"
}
