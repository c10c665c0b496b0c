#!/bin/sh
# Serves the latest backup results to Prometheus at /metrics on METRICS_PORT. It needs no API access: the results ConfigMap is
# mounted as a volume, which the kubelet refreshes within a minute or two. busybox httpd runs this script again for each request.
set -eu

SCRIPTS_DIR=${SCRIPTS_DIR:-/scripts}
. "$SCRIPTS_DIR/lib/env.sh"
. "$SCRIPTS_DIR/lib/file.sh"
. "$SCRIPTS_DIR/lib/log.sh"

RESULTS_DIR=${RESULTS_DIR:-/results}
WWW=$STATE_DIR/www

# main: starts the server, or answers one request.
main() {
    if [ -n "${REQUEST_METHOD:-}" ]; then
        printf 'Content-Type: text/plain; version=0.0.4\r\n\r\n'
        metrics
        return
    fi
    # httpd runs index.cgi for any directory that has no index page.
    mkdir -p "$WWW/metrics" "$WWW/cgi-bin"
    printf '#!/toolbox/sh\nexec /toolbox/sh %s/backup/serve.sh\n' "$SCRIPTS_DIR" >"$WWW/cgi-bin/index.cgi"
    chmod 755 "$WWW/cgi-bin/index.cgi"
    STARTED=$(date -u +%s)
    export STARTED
    log "serving backup metrics on port $METRICS_PORT"
    exec httpd -f -p "$METRICS_PORT" -h "$WWW"
}

# mounted_result KEY: prints one value of the results ConfigMap, or nothing.
mounted_result() {
    file_read "$RESULTS_DIR/$1"
}

# metric NAME VALUE HELP [LABEL]: prints one gauge, unless VALUE is empty.
metric() {
    if [ -z "$2" ]; then return 0; fi
    printf '# HELP %s %s\n# TYPE %s gauge\n' "$1" "$3" "$1"
    printf '%s{namespace="%s",cluster="%s"%s} %s\n' "$1" "$POD_NAMESPACE" "$SET_NAME" "${4:-}" "$2"
}

# metrics: prints all metrics. A timestamp of 0 means never, so that a cluster without any backup is visible.
metrics() {
    local verified failed cause
    verified=$(mounted_result proven-time)
    failed=$(mounted_result failed-time)
    cause=$(mounted_result failed)
    metric etcd_backup_last_success_timestamp_seconds "${verified:-0}" 'When the snapshot of the newest verified backup was taken; 0 if there is none.'
    metric etcd_backup_last_failure_timestamp_seconds "${failed:-0}" 'When a backup last failed; 0 if none has failed.'
    if [ -n "$cause" ]; then
        metric etcd_backup_last_failure_info 1 'Cause of the last failure; see docs/backups.md.' ",cause=\"${cause%%:*}\""
    fi
    metric etcd_backup_size_bytes "$(mounted_result proven-size)" 'Size of the newest verified backup.'
    metric etcd_backup_revision "$(mounted_result proven-revision)" 'etcd revision of the newest verified backup.'
    metric etcd_backup_schedule_seconds "${SCHEDULE_SECONDS:-}" 'Longest interval between two scheduled backups.'
    metric process_start_time_seconds "${STARTED:-}" 'When this metrics server started.'
}

main "$@"
