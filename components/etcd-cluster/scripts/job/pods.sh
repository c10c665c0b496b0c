#!/bin/sh
# shellcheck disable=SC2034 # other modules read these globals
# The pods of the StatefulSet, with their revisions and states.
#
# Sets: KUBE_ERROR REVISION

: "${IGNORED_ANNOTATIONS:?}" "${RESTART_VARIABLE_PREFIX:?}"   # see contract/shared-constants.ts
UNREADY_SECONDS=${UNREADY_SECONDS:-30}        # grace period for an unready pod or another obstacle to recover by itself

# pods_read: sets REVISION and STS_REPLICAS, and writes the pods file: ORDINAL UID REVISION STATE RUNS. STATE is the Ready
# condition, or Going for a terminating pod. RUNS (yes or no) is whether the etcd container runs. Sets KUBE_ERROR on failure.
pods_read() {
    local columns names i
    kube_read_statefulset || return 1
    if [ "$STS_SETTLED" != yes ]; then
        KUBE_ERROR="the StatefulSet controller has not seen the newest revision of $SET_NAME yet"
        return 1
    fi
    # A command substitution would lose KUBE_ERROR in its subshell.
    kube get statefulset "$SET_NAME" -o 'jsonpath={.status.updateRevision}' >"$SCRATCH_DIR/revision" || return 1
    REVISION=$(cat "$SCRATCH_DIR/revision")
    # Without names kubectl would list all pods, which the Role does not allow.
    if [ "$STS_REPLICAS" -eq 0 ]; then
        : >"$STATE_DIR/pods"
        return
    fi
    names=''
    for i in $(pod_ordinals "$STS_REPLICAS"); do names="$names $SET_NAME-$i"; done
    columns='NAME:.metadata.name,UID:.metadata.uid,REVISION:.metadata.labels.controller-revision-hash'
    columns="$columns,READY:.status.conditions[?(@.type==\"Ready\")].status,GOING:.metadata.deletionTimestamp"
    columns="$columns,RUNS:.status.containerStatuses[?(@.name==\"etcd\")].state.running.startedAt"
    # shellcheck disable=SC2086 # one word per pod
    kube get pods $names --ignore-not-found --no-headers -o "custom-columns=$columns" >"$SCRATCH_DIR/rows" || return 1
    awk '{ sub(/^.*-/, "", $1); print $1, $2, $3, ($5 == "<none>" ? $4 : "Going"), ($6 == "<none>" ? "no" : "yes") }' "$SCRATCH_DIR/rows" >"$STATE_DIR/pods"
    pods_merge_equal_revisions
}

# pods_merge_equal_revisions: in the pods file, replaces a pod's revision with REVISION if both have the same template.
pods_merge_equal_revisions() {
    local revision
    # shellcheck disable=SC2013 # one word per revision
    for revision in $(awk -v newest="$REVISION" '$3 != newest && !seen[$3]++ { print $3 }' "$STATE_DIR/pods"); do
        pods_read_template "$revision" && pods_read_template "$REVISION" || return 1
        if [ -s "$STATE_DIR/template-$revision" ] && cmp -s "$STATE_DIR/template-$revision" "$STATE_DIR/template-$REVISION"; then
            sed -i "s/ $revision / $REVISION /" "$STATE_DIR/pods"
        fi
    done
}

# pods_read_template REVISION: caches that revision's pod template, without the annotations and variables that kubectl rollout and
# Reloader add. The file is empty if the revision is gone.
pods_read_template() {
    local template revision="$1"
    if [ -e "$STATE_DIR/template-$revision" ]; then return 0; fi
    # shellcheck disable=SC2016 # the $ signs belong to the template
    {
        template='{{with .data.spec.template}}{{printf "%#v%#v" .metadata.labels .spec}}{{range $k, $v := .metadata.annotations}}'
        template=$template'{{if not (eq $k '$IGNORED_ANNOTATIONS')}}'
        template=$template'{{printf "%q%q" $k $v}}{{end}}{{end}}{{end}}'
    }
    kube get controllerrevision "$revision" --ignore-not-found -o "go-template=$template" >"$SCRATCH_DIR/answer" || return 1
    sed 's/, map[^{]*{}{"name":"'"$RESTART_VARIABLE_PREFIX"'[^}]*}//g' "$SCRATCH_DIR/answer" >"$STATE_DIR/template-$revision"
}

# pods_get uid|revision|state|runs ORDINAL: prints that field of the pod's line, or nothing if the pod does not exist.
pods_get() {
    awk -v field="$1" -v ordinal="$2" '$1 == ordinal {
        pod["uid"] = $2; pod["revision"] = $3; pod["state"] = $4; pod["runs"] = $5
        print pod[field]
    }' "$STATE_DIR/pods"
}

# pods_is_ready ORDINAL, pods_is_terminating ORDINAL, pods_is_running ORDINAL: whether the pod exists and is Ready, is being
# deleted, or has a running etcd container.
pods_is_ready() {
    [ "$(pods_get state "$1")" = True ]
}
pods_is_terminating() {
    [ "$(pods_get state "$1")" = Going ]
}
pods_is_running() {
    [ "$(pods_get runs "$1")" = yes ]
}

# pods_ready [EXCEPT]: prints the ordinals of the Ready pods, without the ordinal EXCEPT.
pods_ready() {
    awk -v except="${1:-none}" '$1 != except && $4 == "True" { print $1 }' "$STATE_DIR/pods"
}

# pods_updated_uids: prints the UIDs of the Ready pods that run REVISION.
pods_updated_uids() {
    awk -v revision="$REVISION" '$3 == revision && $4 == "True" { print $2 }' "$STATE_DIR/pods"
}

# pods_is_outdated ORDINAL: whether the pod exists and runs a revision other than REVISION.
pods_is_outdated() {
    local revision
    revision=$(pods_get revision "$1")
    [ -n "$revision" ] && [ "$revision" != "$REVISION" ]
}

# pods_outdated: prints the ordinals of outdated pods, highest first.
pods_outdated() {
    local i
    for i in $(pod_ordinals "$STS_REPLICAS" | sort -rn); do
        if pods_is_outdated "$i"; then echo "$i"; fi
    done
}
