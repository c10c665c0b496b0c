#!/bin/sh
# shellcheck disable=SC2034 # what is set here is read by the scripts that source this file
# What the four steps of a backup share: what one has found out for the next, how it fails, how etcd is asked. Sourced, never run.
# Each step is a container of the same pod, and they run one after the other:
#
#   backup-save      takes a snapshot from a follower                  etcd's image
#   backup-copy      sends it to the store, and reads it back          rclone's image, with the keys of the store
#   backup-verify    restores what was read back, and compares         etcd's image
#   backup-publish   writes the manifest, and deletes what is too old  rclone's image, with the keys of the store
#
# A file of the store without a manifest is no backup. The manifest is written last, and only about what was restored.
#
# Two more bring one back, side by side: backup-fetch reads it from the store, in rclone's image and with the keys of the store, and
# backup-place puts it onto the volume of a member.
#
# What they keep, as lib/files.sh has it of the other scripts. On the disk of the node (WORK_DIR), gone with the pod:
#
# file          | set or taken away by              | read by                           | what it means
# facts         | backup-steps                      | backup-steps                      | what one step notes for the next, a key a line
# snapshot.db   | backup-steps                      | backup-steps                      | what was taken; once it was read back, that
# back.db       | backup-copy                       | backup-copy                       | the file on its way back from the store
# proof         | backup-verify                     | backup-verify                     | the data folder of the restored etcd
# etcd.log      | backup-verify                     | backup-verify                     | what that etcd says
# manifest.json | backup-verify backup-fetch        | backup-publish backup-fetch       | what was proven
# back.json     | backup-publish                    | backup-publish                    | the manifest as the store has it
# names         | backup-copy backup-publish backup-fetch | backup-copy backup-publish backup-fetch | what lies in the folder of this cluster; or everywhere
# proven-ones   | backup-fetch                      | backup-fetch                      | backups that have a manifest, the newest last
# too-old       | backup-publish                    | backup-publish                    | what of that is to be deleted
# left          | backup-copy backup-publish        | backup-copy backup-publish        | what lies there at a second look
# unfinished    | backup-copy                       | backup-copy                       | what of that nobody is going to prove
# ours          | backup-store                      | backup-store                      | what lies in the folders of clusters with this name
#
# in memory (STATE_DIR), for one process:
#
# answer        | backup-source backup-compare backup-gate | backup-source backup-compare backup-gate | an answer of etcd, in JSON, or of Kubernetes
# store-error   | backup-store                      | backup-store                      | what rclone complained of
# ctl-error     | job-etcd backup-source backup-verify | etcd                           | what etcdctl complained of
# snapshot-status | snapshot                        | backup-save                       | what etcdutl says of the snapshot
# snapshot-error | backup-verify                    | backup-verify                     | what it complains of
# event         | job-event                         | job-event                         | the event on its way to the API server
# results       | backup-gate                       | backup-gate                       | what came of backups: see backup-report.sh
# events        | facts                             | backup-gate                       | Warnings of the namespace
# www           | backup-serve                      | backup-serve                      | a folder: what busybox's web server serves
# place         | backup-place                      | backup-place                      | a folder: what backup-place.sh has of lib/files.sh, and these
# pods          | backup-place                      | rollout-look                      | as in lib/files.sh, like the next four
# causes        | backup-place                      | hopeless                          | likewise
# status        | common                            | backup-place                      | likewise
# held-since    | backup-place                      | backup-place                      | likewise
# kube-error    | backup-place                      | backup-place                      | likewise
# there         | backup-place                      | backup-place                      | the hash of the file as the member reads it
# stuck         | backup-place                      | backup-place                      | since when the member's outdated pod does not run

WORK_DIR=${WORK_DIR:-/work}               # on the node's disk, lives as long as the pod
VERDICT=${VERDICT:-/dev/termination-log}  # what it says last is shown by `kubectl describe`
SNAPSHOT=$WORK_DIR/snapshot.db            # what was taken; from backup-copy on what was read back
CHILD=''                                  # the command that is waited for

# begin: what each step does first. Process 1 hears TERM only by a trap, and runs it only between commands or in `wait`.
begin() {
    trap stopped TERM INT
    mkdir -p "$STATE_DIR" "$WORK_DIR"
    tell_step
}

# stopped: somebody ended the pod, which has half a minute left: the Job's deadline, a person, or whoever empties the node.
stopped() {
    trap '' TERM INT
    end_child
    fail stopped "it was ended from outside while it was at the step $(step_name): its time was up, or its node was emptied, or somebody deleted it. Backups of before are untouched"
}

# end_child: asks the command that is waited for to end, and gives it ten seconds: rclone takes back the parts of a file that it was sending, which
# a bucket would keep otherwise, and show to nobody.
end_child() {
    if [ -z "$CHILD" ] || ! kill "$CHILD" 2>/dev/null; then return 0; fi
    { sleep 10 && kill -9 "$CHILD"; } >/dev/null 2>&1 &
    wait "$CHILD" || true
}

# complain CAUSE TEXT...: tells wherever people look. CAUSE is one word, for alerts; the text says what happened, what is safe and what to do.
complain() {
    local cause="$1"
    shift
    log "FAILED ($cause): $*"
    printf '%s: %s\n' "$cause" "$*" | cut -c 1-1000 >"$VERDICT" || true
    tell_failure "$cause" "$*" || true
}

# fail CAUSE TEXT...: the same, and ends the step.
fail() {
    complain "$@"
    exit 1
}

# note KEY VALUE: keeps what the steps after this one need.
note() {
    printf '%s %s\n' "$1" "$2" >>"$WORK_DIR/facts"
}

# fact KEY: prints what was noted last, or nothing.
fact() {
    if [ -e "$WORK_DIR/facts" ]; then awk -v key="$1" '$1 == key { sub(/^[^ ]+ /, ""); value = $0 } END { print value }' "$WORK_DIR/facts"; fi
}

# object_name: the name of this backup without its ending, below the folder of the cluster. No other pod has this UID, so that two that
# run in the same second never meet.
object_name() {
    printf '%s-%s-%s' "$(fact taken | tr -d ':-')" "$(fact revision)" "$(fact pod)"
}

# bounded SECONDS COMMAND...: a command that is ended when it takes longer; a stop of the pod is heard meanwhile. Its result is the
# command's, or 143 (TERM) or 137 (KILL) when it was ended.
bounded() {
    local limit="$1" code=0
    shift
    timeout -k 5 "$limit" "$@" &
    CHILD=$!
    wait "$CHILD" || code=$?
    CHILD=''
    return "$code"
}
