#!/bin/sh
# shellcheck disable=SC2034 # other modules read these globals
# Keeps clients away from data whose auth may be off: that of a new cluster, a restore, a kept volume, or a member that did not require
# auth. While the data directory has the file `unprotected`, etcd listens for clients only on the loopback address. auth_protect then
# turns auth on, and restarts etcd.
#
# Other starts need no such step. etcd serves only after it has applied its cluster's log, and with it the entry that turned auth on.

LOCAL_ONLY=''     # set while etcd runs on the loopback address for this reason

# protect_is_required: whether this stack lets no request in without a login.
protect_is_required() {
    [ "$AUTH" != off ] && ! adoption_in_progress
}

# protect_mark DIRECTORY: records that auth may be off in that data directory, which need not exist yet.
protect_mark() {
    (umask 077 && mkdir -p "$1") && file_write_durable "$1/unprotected" yes && file_flush "$DATA_ROOT"
}

# protect_mark_if_open URL: marks the data unless the etcd at URL, which has applied its log, refuses an anonymous read.
protect_mark_if_open() {
    [ "$(etcd_anonymous_read "$1")" = refused ] || protect_mark "$DATA_DIR"
}

# protect_is_pending: whether etcd must not listen for clients from outside the pod yet.
protect_is_pending() {
    [ -e "$DATA_DIR/unprotected" ] && protect_is_required
}

# protect_finish: restarts etcd for its clients. All members of a new cluster do this at once, and on TERM their leader would wait
# seven seconds for one of them to take over. No client is connected, and everything is in the WAL.
protect_finish() {
    rm "$DATA_DIR/unprotected" || return 1
    log_reason starting 'auth is on; restarting etcd for its clients'
    kill -KILL "$ETCD"
}
