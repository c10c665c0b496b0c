#!/bin/sh
# Serves the last results of backups to Prometheus, on METRICS_PORT under /metrics. It asks nobody: the ConfigMap with the results is a
# volume, which the kubelet keeps up to date within a minute or two; lib/backup-report.sh tells what is in it. busybox's web server runs this
# script again for each request.
set -eu

SCRIPTS_DIR=${SCRIPTS_DIR:-/scripts}
. "$SCRIPTS_DIR/lib/env.sh"
. "$SCRIPTS_DIR/lib/file.sh"
. "$SCRIPTS_DIR/lib/log.sh"

RESULTS_DIR=${RESULTS_DIR:-/results}
WWW=$STATE_DIR/www

# main: the server, or the answer to one request.
main() {
    if [ -n "${REQUEST_METHOD:-}" ]; then
        printf 'Content-Type: text/plain; version=0.0.4\r\n\r\n'
        metrics
        return
    fi
    # A folder without an index is answered by this one program.
    mkdir -p "$WWW/metrics" "$WWW/cgi-bin"
    printf '#!/toolbox/sh\nexec /toolbox/sh %s/backup/serve.sh\n' "$SCRIPTS_DIR" >"$WWW/cgi-bin/index.cgi"
    chmod 755 "$WWW/cgi-bin/index.cgi"
    STARTED=$(date -u +%s)
    export STARTED
    log "serving the results of backups on port $METRICS_PORT"
    exec httpd -f -p "$METRICS_PORT" -h "$WWW"
}

# result KEY: what was noted last under that key, or nothing.
result() {
    file_read "$RESULTS_DIR/$1"
}

# metric NAME VALUE HELP [LABEL]: one gauge; none without a value.
metric() {
    if [ -z "$2" ]; then return 0; fi
    printf '# HELP %s %s\n# TYPE %s gauge\n' "$1" "$3" "$1"
    printf '%s{namespace="%s",cluster="%s"%s} %s\n' "$1" "$POD_NAMESPACE" "$SET_NAME" "${4:-}" "$2"
}

# metrics: all of them, in Prometheus' text format. A time of 0 is never, so that a cluster without any backup shows as one.
metrics() {
    local proven failed cause
    proven=$(result proven-time)
    failed=$(result failed-time)
    cause=$(result failed)
    metric etcd_backup_last_success_timestamp_seconds "${proven:-0}" 'When the snapshot of the newest proven backup was taken; 0: there is none.'
    metric etcd_backup_last_failure_timestamp_seconds "${failed:-0}" 'When a backup last failed; 0: never.'
    if [ -n "$cause" ]; then
        metric etcd_backup_last_failure_info 1 'Why it failed, in a word; see docs/backups.md.' ",cause=\"${cause%%:*}\""
    fi
    metric etcd_backup_size_bytes "$(result proven-size)" 'Size of the newest proven backup.'
    metric etcd_backup_revision "$(result proven-revision)" 'Revision of etcd in the newest proven backup.'
    metric etcd_backup_schedule_seconds "${SCHEDULE_SECONDS:-}" 'Longest time between two backups by the schedule.'
    metric process_start_time_seconds "${STARTED:-}" 'Since when these are served.'
}

main "$@"
