#!/bin/sh
# The value of confirmKeptVolumes, which lets a stack use the volumes that `pulumi destroy` has kept. It is a comma-separated list with
# one part for each PVC: the ordinal, a hyphen, and the first eight digits of the PVC's UID.

# kept_list ORDINALS...: prints the value of confirmKeptVolumes for the existing PVCs of these pods. Fails if none exists.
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

# kept_chosen foreign|data: prints ORDINAL-UID for each desired PVC that confirmKeptVolumes names. If it names none, volumes with this
# stack's identity (`data`) are all chosen. Needs STS_REPLICAS.
kept_chosen() {
    local all
    # shellcheck disable=SC2046 # one word per ordinal
    all=$(kept_list $(pod_ordinals "$STS_REPLICAS")) || return 1
    printf '%s\n' "$all" | tr , '\n' >"$SCRATCH_DIR/desired.$$"
    if cluster_state_get kept-volumes | tr , '\n' | grep -Fx -f "$SCRATCH_DIR/desired.$$"; then return 0; fi
    if [ "$1" = data ]; then cat "$SCRATCH_DIR/desired.$$"; fi
}

# kept_is_chosen foreign|data: whether kept_chosen includes this pod's PVC.
kept_is_chosen() {
    kept_chosen "$1" | grep -q "^$ORDINAL-"
}

# kept_obstacle foreign|data: prints why the chosen volumes must not start, or nothing. Fails if the PVCs cannot be read.
#
#   missing=ORDINAL   that volume has not reported its generation, and may have the newest data
#   confirm=LIST      the volumes have different recovery generations, and these have the latest recovery by the nodes' clocks
#
# The scratch file `generations` gets "PART GENERATION TIME" for each chosen volume that has reported a generation.
kept_obstacle() {
    local chosen part i report missing=''
    chosen=$(kept_chosen "$1") || return 1
    for part in $chosen; do
        i=${part%%-*}
        report=$(cluster_state_get "member-$i")
        case $report in
            *' '*' '*' '*) echo "$part ${report#* * }" ;;
            'data '* | 'empty '* | 'started '*) ;;
            *) missing=$i ;;
        esac
    done >"$SCRATCH_DIR/generations.$$"
    if [ -n "$missing" ]; then
        echo "missing=$missing"
    elif [ "$(kept_groups | wc -l)" -gt 1 ]; then
        echo "confirm=$(kept_groups | awk '{ print $2; exit }')"
    fi
}

# kept_groups: prints "TIME LIST" for each recovery generation that kept_obstacle has found, the latest first. TIME is the earliest time
# at which one of the generation's volumes recorded it.
kept_groups() {
    awk '{
            list[$2] = list[$2] "," $1
            if (!($2 in began) || $3 < began[$2]) began[$2] = $3
        }
        END { for (generation in list) print began[generation], substr(list[generation], 2) }' "$SCRATCH_DIR/generations.$$" | sort -rn
}

# kept_command [LIST]: prints the command that sets confirmKeptVolumes to LIST, by default to all PVCs.
kept_command() {
    local list="${1:-}"
    if [ -z "$list" ]; then
        # shellcheck disable=SC2046 # one word per ordinal
        list=$(kept_list $(pod_ordinals "$MAX_REPLICAS")) || return 1
    fi
    printf 'pulumi config set --plaintext confirmKeptVolumes %s && pulumi up' "$list"
}

# kept_context_guard: prints a command that succeeds only where the first PVC of the last kept_list exists. A pod does not know the
# name of the reader's context, and another cluster may have PVCs of the same names.
kept_context_guard() {
    printf 'kubectl -n %s get pvc -o yaml | grep %s' "$POD_NAMESPACE" "$(awk '{ print $2; exit }' "$SCRATCH_DIR/kept.$$")"
}

# kept_steps OBSTACLE: prints the next steps, for the output of kept_obstacle.
kept_steps() {
    case $1 in
        missing*)
            printf 'Waiting for pod %s, whose volume may have newer data. Only if that is gone for good, continue without it: "%s".' \
                "$SET_NAME-${1#*=}" "$(kept_command "$(awk '{ printf "%s%s", (NR > 1 ? "," : ""), $1 }' "$SCRATCH_DIR/generations.$$")")"
            ;;
        confirm*)
            printf 'Some volumes have missed a recovery or restore, so choose which data to keep.'
            kept_groups | kept_describe_groups
            ;;
        *) kept_first_steps ;;
    esac
}

# kept_describe_groups: prints a sentence with a command for each line of kept_groups.
kept_describe_groups() {
    local time list origin
    while read -r time list; do
        if [ "$time" = 0 ]; then origin='from before any recovery'; else origin="recovered at $(date -u -d "@$time" +%Y-%m-%dT%H:%MZ)"; fi
        printf ' The data %s: "%s".' "$origin" "$(kept_command "$list")"
    done
}

# kept_first_steps: prints how to keep the data, and how to start empty.
kept_first_steps() {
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
