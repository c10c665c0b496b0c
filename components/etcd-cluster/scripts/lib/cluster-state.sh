#!/bin/sh
# shellcheck disable=SC2034 # other modules read these globals
# The cluster-state ConfigMap, which pods write and Pulumi does not, and the request ConfigMap, which Pulumi writes and pods only read.
# ../README.md lists their keys.
#
# Sets: CLUSTER_STATE_SEEN KUBE_ERROR STS_SEEN

RECOVER_FROM=etcd-cluster/recover-from    # must match the annotation in the request ConfigMap
CLUSTER_STATE_SEEN=no STS_SEEN=no                # which objects the last cluster_state_read_with_statefulset found

# cluster_state_read_with_statefulset: cluster_state_read and kube_read_statefulset in one call: each call takes a tenth of a second of CPU, however little it asks for. Fails
# when either is not there, and leaves in CLUSTER_STATE_SEEN and STS_SEEN which is.
cluster_state_read_with_statefulset() {
    local answer
    CLUSTER_STATE_SEEN=no STS_SEEN=no
    if cluster_state_fetch "statefulset/$SET_NAME"; then CLUSTER_STATE_SEEN=yes; fi
    answer=$(cluster_state_get statefulset)
    # shellcheck disable=SC2086 # seven words by construction
    if [ -n "$answer" ] && kube_parse_statefulset $answer; then STS_SEEN=yes; fi
    if [ -z "$answer" ] && [ "$CLUSTER_STATE_SEEN" = yes ]; then
        KUBE_ERROR="Error from server (NotFound): statefulsets.apps \"$SET_NAME\" not found"
    fi
    [ "$CLUSTER_STATE_SEEN" = yes ] && [ "$STS_SEEN" = yes ]
}

# cluster_state_await WHAT: cluster_state_read_with_statefulset, for as long as it takes; says meanwhile what waits for them.
cluster_state_await() {
    until cluster_state_read_with_statefulset; do
        log_phase waiting
        log_status "$1; now ConfigMap $MARKER_NAME or the StatefulSet cannot be read: $KUBE_ERROR. What was deleted is made anew by pulumi up --refresh."
        sleep 2
    done
}

# cluster_state_read: fetches marker and request in one call; cluster_state_get KEY then reads them. Fails, with KUBE_ERROR, when the marker cannot be
# read, or the API server does not answer. Beside what pods wrote there it has `version` and `announced`, the request that a pod has
# passed on; of the request `size-at-formation`, `etcd-minor`, the minor of etcd that is wanted, and `recover-from` and `accept-volumes` when
# Pulumi was told to ask for that. No request
# object, or no right to read it, is no request: it went with a change of the program that is being taken back. A pod may write into the
# marker whatever it wants, and must not be able to ask for anything by it: its keys never pass for those of the request, and values are
# quoted, so that none has a second line.
cluster_state_read() {
    cluster_state_fetch
}

# cluster_state_fetch [OBJECT]: does it, and fetches the StatefulSet as well if that is named.
cluster_state_fetch() {
    local template code=0
    # shellcheck disable=SC2016 # the $ signs belong to the template
    {
        template='{{range .items}}{{if eq .kind "StatefulSet"}}statefulset {{.metadata.uid}} {{.spec.replicas}} {{.metadata.generation}}'
        template=$template' g{{with .status.observedGeneration}}{{.}}{{end}} p{{with .status.replicas}}{{.}}{{end}}'
        template=$template' d{{with .metadata.deletionTimestamp}}{{.}}{{end}}'
        template=$template' s{{with .metadata.annotations}}{{with index . "'$STORAGE_SIZE'"}}{{.}}{{end}}{{end}}{{"\n"}}'
        template=$template'{{else}}{{$marker := eq .metadata.name "'$MARKER_NAME'"}}'
        template=$template'{{if $marker}}{{"version "}}{{.metadata.resourceVersion}}{{"\n"}}{{range $k, $v := .data}}'
        template=$template'{{if not (eq $k "version" "announced" "recover-from" "accept-volumes" "size-at-formation" "etcd-minor" "statefulset")}}{{$k}} {{printf "%q" $v}}{{"\n"}}{{end}}{{end}}{{end}}'
        template=$template'{{range $k, $v := .metadata.annotations}}{{if eq $k "'$RECOVER_FROM'"}}'
        template=$template'{{if $marker}}announced{{else}}recover-from{{end}} {{printf "%q" $v}}{{"\n"}}{{end}}'
        template=$template'{{if not $marker}}{{if eq $k "etcd-cluster/size-at-formation"}}size-at-formation {{$v}}{{"\n"}}{{end}}'
        template=$template'{{if eq $k "etcd-cluster/etcd-minor"}}etcd-minor {{$v}}{{"\n"}}{{end}}'
        template=$template'{{if eq $k "etcd-cluster/accept-volumes"}}accept-volumes {{$v}}{{"\n"}}{{end}}{{end}}{{end}}{{end}}{{end}}'
    }
    kube get "configmap/$MARKER_NAME" "configmap/$REQUEST_NAME" "$@" --ignore-not-found -o "go-template=$template" >"$STATE_DIR/cluster-state.$$" || code=$?
    if [ "$code" != 0 ]; then
        case $KUBE_ERROR in
            *'(Forbidden)'*"\"$REQUEST_NAME\""*) ;;
            *) return 1 ;;
        esac
    fi
    if [ -z "$(cluster_state_get version)" ]; then
        # Without any rights kubectl complains of both, and of the request last.
        KUBE_ERROR=$(grep -m 1 -F "\"$MARKER_NAME\"" "$STATE_DIR/kube-error.$$" | cut -c 1-300)
        KUBE_ERROR=${KUBE_ERROR:-"Error from server (NotFound): configmaps \"$MARKER_NAME\" not found"}
        return 1
    fi
}

# cluster_state_get KEY: prints the value that the last cluster_state_read saw, or nothing.
cluster_state_get() {
    awk -v key="$1" '$1 == key {
        sub(/^[^ ]+ /, "")
        if ($0 ~ /^".*"$/) { $0 = substr($0, 2, length($0) - 2); gsub(/\\"/, "\"") }
        print
        exit
    }' "$STATE_DIR/cluster-state.$$"
}

# cluster_state_patch JSON: changes part of it. Pods write under a name of their own: Pulumi's Kubernetes plugin takes over what writers called
# kubectl-... have written.
cluster_state_patch() {
    kube patch configmap "$MARKER_NAME" --field-manager=etcd-pods --type=merge -p "$1" >/dev/null
}

# cluster_state_set KEY VALUE [VERSION]: writes one key. With VERSION it fails when anybody wrote since that version was read.
cluster_state_set() {
    local precondition=''
    if [ -n "${3:-}" ]; then precondition="\"metadata\":{\"resourceVersion\":\"$3\"},"; fi
    cluster_state_patch "{$precondition\"data\":{\"$1\":\"$2\"}}"
}

# cluster_state_compare_and_set DATA: writes several keys, as JSON without its braces, into the marker just read; fails when anybody wrote since.
cluster_state_compare_and_set() {
    cluster_state_patch "{\"metadata\":{\"resourceVersion\":\"$(cluster_state_get version)\"},\"data\":{$1}}"
}

# cluster_state_set_if_changed KEY VALUE: a line of the marker, written only when it differs.
cluster_state_set_if_changed() {
    if [ "$(cluster_state_get "$1")" != "$2" ]; then cluster_state_set "$1" "$2" || true; fi
}

# cluster_state_is_initialized: whether any pod has written into the marker just read what belongs there first; see bootstrap_init_cluster_state.
cluster_state_is_initialized() {
    [ -n "$(cluster_state_get formed)" ] || text_is_number "$(cluster_state_get initialClusterSize)"
}

# cluster_state_cluster_id: prints the ID of the cluster that the marker just read says has formed; nothing when it does not know it.
cluster_state_cluster_id() {
    cluster_state_get formed | grep -x '[0-9a-f]*' || true
}

# cluster_state_max_members: how many ordinals may hold a voter now.
cluster_state_max_members() {
    local size initial
    size=$STS_REPLICAS
    if [ "$STS_PODS" -gt "$size" ]; then size=$STS_PODS; fi
    initial=$(cluster_state_get initialClusterSize)
    if text_is_number "$initial" && [ "$initial" -gt "$size" ]; then size=$initial; fi
    printf '%s' "$size"
}
