#!/bin/sh
# Diagnoses etcd's crashes, and decides when a member with corrupt data is rebuilt.

VISIBLE_CRASHES=${VISIBLE_CRASHES:-3}     # crashes that end the container; after more, CrashLoopBackOff would delay repairs and restores
MAX_REPAIRS=3                             # per volume: a disk that keeps corrupting data must be replaced

# crash_relay_log: copies etcd's log to the container log, and keeps the first lines that explain a crash: fatal entries in each
# log format, Go panics, and a bbolt frame in the panicking goroutine. The patterns are anchored, so no key or value can match.
# An HTTP handler that panics prints a stack too, but etcd survives that. Only a warning shows that a join failed on the version:
# etcd also calls the cluster incompatible when no member answers.
crash_relay_log() {
    awk -v kept="$STATE_DIR/fatal" '
        { print; fflush() }
        /^(panic|fatal error): / { dying = 1 }
        dying && /^goroutine / { stacks++ }
        /^([{]"level":"(fatal|panic)"|[0-9TZ:.+-]+\t(fatal|panic)\t|[0-9 :.-]+ C [|] |panic: |fatal error: )/ ||
        /^([{]"level":"warn"[^[]*"msg":"|[0-9TZ:.+-]+\twarn\t[^\t]*\t)(failed to verify flags|cluster version of remote member is not)/ ||
        /^[0-9 :.-]+ W [|] etcdserver: the running cluster version/ || (stacks == 1 && /^go.etcd.io\/bbolt/) {
            if (lines++ < 4) print substr($0, 1, 600) >kept
        }' >&2
}

# crash_is_failure STATUS: whether etcd failed. 0 means that the member was removed, 143 that the reconcile loop stopped it.
crash_is_failure() {
    case $1 in
        '' | 0 | 143) return 1 ;;
    esac
}

# crash_cause STATUS: prints memory, disk, flag, version, inconsistent, corrupt or unknown. Causes outside the data come first, because
# only `corrupt` may cost the member its data.
crash_cause() {
    case $1:$(volume_test_write 2>/dev/null || echo 'cannot write:')$(file_read "$STATE_DIR/fatal") in
        137:* | *'out of memory'* | *'cannot allocate memory'*) echo memory ;;
        *':cannot write:'* | *'no space left'* | *'quota exceeded'* | *'read-only file system'* | *'input/output error'* | *'permission denied'*) echo disk ;;
        *'verify flags'* | *'environment variable'* | *'cipher suite'* | *'unrecognized level'*) echo flag ;;
        *downgrade* | *'validate schema'* | *'migration plan'* | *'is not supported'*) echo version ;;
        *'is not compatible'* | *'running cluster version'*) echo version ;;
        *'data inconsistency with peers'*) echo inconsistent ;;
        # A path that ends in wal is not an error of the WAL.
        *'/wal: '* | *'.wal: '* | *'too many open files'*) echo unknown ;;
        *'crc mismatch'* | *'wal: '* | *'proto: '* | *'failed to read WAL'* | *'failed to repair WAL'* | *'cannot use none as id'*) echo corrupt ;;
        *'raft log corrupted'* | *'state.commit'*'out of range'* | *"snapshot file doesn't exist"* | *'of the backend is missing'*) echo corrupt ;;
        *'invalid database'* | *'checksum error'* | *'file size too small'* | *'failed to unmarshal'* | *go.etcd.io/bbolt*) echo corrupt ;;
        *) echo unknown ;;
    esac
}

# crash_message CAUSE STATUS: prints what happened, whether data is safe, and what to do. The text is the same for every crash with that
# cause, so that Kubernetes counts one event instead of dropping many.
crash_message() {
    local error text
    error=$(file_read "$STATE_DIR/fatal" | sed 's/^.*"msg":"//; s/","stacktrace.*//; s/","remote-member-id.*//; s/",.*"error":"/: /; s/"}$//; s/\\"/"/g; q' | cut -c 1-160)
    if [ -n "$error" ]; then error=" ($error)"; fi
    case $1 in
        memory) text="etcd was killed (exit $2), probably out of memory: the limit is ${MEMORY_LIMIT_MIB:-?}Mi. The data is safe. Raise resources.limits.memory and run pulumi up" ;;
        disk) text="the volume is full or cannot be written$error. The data is safe. If it is full, raise storageSize and run pulumi up" ;;
        flag) text="etcd rejects a flag$error. The data is safe. Correct etcdFlags and run pulumi up" ;;
        version) text="this etcd version is incompatible with the data or the other members$error. The data is safe. Revert version and run pulumi up" ;;
        inconsistent) text="etcd found data inconsistency with peers: one member differs from the rest. Nothing was changed. To find it, follow docs/troubleshooting.md, 'Alarm CORRUPT'" ;;
        corrupt) text="the WAL or database on this volume is corrupt$error. $(crash_repair_outlook)" ;;
        *) text="etcd exited with status $2$error. Nothing was changed. Read kubectl logs $POD_NAME -c etcd" ;;
    esac
    printf '%s' "CRASHED: $text. See docs/troubleshooting.md, 'etcd keeps crashing'."
}

# crash_repair_outlook: prints what will happen to corrupt data.
crash_repair_outlook() {
    if [ "$(crash_repair_count)" -lt "$MAX_REPAIRS" ]; then
        printf 'Corrupt members are rebuilt one at a time once the others have a quorum, which needs at least three members; until then the data is left alone'
    else
        printf 'It was rebuilt %s times already, so the disk is suspect: delete PVC datadir-%s and the pod' "$MAX_REPAIRS" "$POD_NAME"
    fi
}

# crash_repair_count: prints how often the member on this volume was rebuilt because of corruption.
crash_repair_count() {
    file_first_line "$DATA_ROOT/repairs"
    if text_is_number "$LINE"; then echo "$LINE"; else echo 0; fi
}

# crash_report STATUS SECONDS: reports that etcd failed after SECONDS. The first few crashes end the container, so that the
# kubelet counts them. The count restarts after CRASH_RESET_SECONDS without a crash.
crash_report() {
    local cause count=0 previous='' earlier
    cause=$(crash_cause "$1")
    # Two exits are not crashes: a join that lost a race or its peers, and a removed member that stops untidily.
    if [ "$cause" = unknown ] && { [ ! -d "$DATA_DIR/member/wal" ] || grep -qs 'server is stopping' "$STATE_DIR/fatal"; }; then return 0; fi
    # shellcheck disable=SC2034 # `earlier` only absorbs the oldest cause
    if [ "$2" -lt "$CRASH_RESET_SECONDS" ] && [ -e "$STATE_DIR/crashes" ]; then read -r count previous earlier <"$STATE_DIR/crashes"; fi
    file_write "$STATE_DIR/crashes" "$((count + 1)) $cause $previous"
    log_reason "crash-$cause" "$(crash_message "$cause" "$1")"
    if [ "$count" -ge "$VISIBLE_CRASHES" ]; then return 0; fi
    file_read "$STATE_DIR/status" >"$TERMINATION_LOG" || true
    exit "$1"
}

# crash_claim_repair: succeeds if this data is to be quarantined as corrupt: two crashes in a row reported corruption, a quorum
# serves without it, and no other member is being repaired. data_join_failed handles a learner's crashes.
crash_claim_repair() {
    local count causes last
    if ! crash_is_failure "$(file_read "$STATE_DIR/exited")" || [ ! -e "$STATE_DIR/crashes" ] || [ -e "$DATA_ROOT/joining" ] || [ -e "$DATA_ROOT/recovering" ]; then return 1; fi
    read -r count causes <"$STATE_DIR/crashes"
    if [ "$causes" != 'corrupt corrupt' ] || [ "$(crash_repair_count)" -ge "$MAX_REPAIRS" ] || ! disk_ask_cluster; then return 1; fi
    last=$(cluster_state_get repair)
    if text_is_number "$last" && [ "$last" != "$ORDINAL" ] && [ "$last" -lt "$STS_REPLICAS" ] && ! etcd_serves "$last"; then
        log "the repair of $POD_NAME is waiting for the repair of $SET_NAME-$last to finish"
        return 1
    fi
    cluster_state_set repair "$ORDINAL" "$(cluster_state_get version)" && file_write_durable "$DATA_ROOT/repairs" $(($(crash_repair_count) + 1)) || return 1
    file_write "$STATE_DIR/crashes" "$count"
    log "the data of $POD_NAME is corrupt and the others have a quorum: quarantining it to rejoin as a learner"
}

# crash_release_repair: lets the next repair start. A voter's reconcile loop calls it after reading the cluster state.
crash_release_repair() {
    if [ "$(cluster_state_get repair)" = "$ORDINAL" ]; then cluster_state_set repair '' || true; fi
}
