#!/bin/sh
# The files in which the scripts remember things: all there are, and how they are written. Sourced, never run. A test keeps the tables
# in step with the scripts.
#
# In memory (STATE_DIR), gone with the pod, but not with its container. Moments are those of `now`:
#
# file             | set or taken away by                 | read by                         | what it means
# status           | common                               | ready started crash rollout rollout-ends events watch | what the pod does or waits for, in a line for people
# phase            | common                               | live pre-stop                   | waiting, starting, or running: etcd has answered and must go on to
# plan             | launch start                         | launch start                    | how etcd is to be started, and with which list; empty until that is decided
# exited           | start launch data                    | start data crash                | etcd ended by itself, with that status; until it is started again
# log              | launch                               | launch                          | the pipe through which etcd logs
# fatal            | crash launch                         | crash                           | the lines of that log that say why etcd died
# crashes          | crash                                | crash                           | how many there were, and the causes of the last two
# marker-seen      | marker launch                        | marker                          | since etcd was started the marker has been seen to say that the cluster has formed
# auth-proof       | auth start launch                    | ready auth marker started       | the hash of the password with which auth was proven since etcd was started; `open` where it is left off
# url-mended       | address launch                       | address                         | since etcd was started its entry was seen to have the right peer URL
# outlived         | life hold start data                 | hold                            | etcd was ended because the marker names another life of the cluster: the data here is held
# outlived-since   | life                                 | life marker                     | since when a member with a leader has seen the marker name another life
# overtaken        | data start                           | data hold epoch                 | a quorum that answered goes on without the data here: it is void
# marker-agreed    | marker launch                        | life                            | when this member last saw the marker name the life that is here
# epoch-told       | epoch launch                         | epoch                           | the member ID and the epoch that the marker was told since etcd was started
# leaving          | pre-stop start                       | start ready join duties         | since when this pod leaves for good: nothing adds its member again
# statefulset-uid  | kube                                 | kube pre-stop                   | the UID of the StatefulSet that this pod belongs to
# recovery-since   | request recovery duties              | request duties hold restore     | when the time for objections began, and to which request; or `held`
# unread-since     | request                              | request                         | since when marker or StatefulSet cannot be read while a recovery is considered
# snapshot-mark    | snapshot restore                     | snapshot                        | which file the other three are about: inode, size and time
# snapshot-problem | snapshot restore                     | snapshot                        | what is wrong with it; empty when nothing is
# snapshot-content | snapshot                             | request recovery                | its name, revision and number of keys, for people
# snapshot-status  | snapshot                             | restore                         | what etcdutl prints of it
# snapshot-error   | snapshot restore                     | snapshot restore                | what etcdutl complains of
# last-NAME        | common start duties                  | common                          | when that duty last had its turn; see every
# beyond           | convergence start                    | convergence duties              | since when members that nobody wants are in the list, and who goes next
# converged        | convergence start                    | convergence                     | when nobody was beyond the replicas, and how many these were
# adopted-by       | kube                                 | kube                            | since when the StatefulSet is another one, and its UID
# volume-error     | volume                               | volume                          | why the volume cannot be read or written
# growing          | join backup-place                    | join backup-place               | since when this pod's own volume is too small
# silent-learner   | learner-slot                         | learner-slot                    | since when a learner that others wait for is silent, and its ID
# begun            | started start                        | started                         | since when the startup probe is asked
# starting         | live start                           | live                            | since when an etcd at its start has used no processor time
# rebuilding       | live                                 | live                            | since when etcd writes its database anew, or takes one in
# password.json    | auth                                 | auth                            | the password on its way into etcd; for that moment only
#
# of the rollout, in the memory of its own pod:
#
# pods             | rollout rollout-look                 | rollout rollout-look watch      | one pod a line: ordinal, UID, revision, state, whether it runs
# good             | rollout                              | rollout                         | what is good at this look: who is new and Ready, how many are wanted
# progress         | rollout                              | rollout                         | all of that that was ever seen
# rows             | rollout-look                         | rollout-look                    | the same as kubectl prints it
# revision         | rollout-look                         | rollout-look                    | the newest one of the StatefulSet
# sick-UID         | rollout-choice rollout-look          | rollout-choice                  | since when that pod is outdated and not Ready
# ungrown-since    | rollout-ends                         | rollout-ends                    | since when Kubernetes refuses to enlarge a volume
# roles            | clients                              | clients                         | all roles of etcd
# role             | clients                              | clients                         | one of them
# granted          | clients                              | clients                         | its rights
# declared         | clients                              | clients                         | the rights that it is to have
# user             | clients                              | clients                         | a user, with its roles
# held-since       | rollout-ends                         | rollout-ends                    | since when a recovery is held
# eviction         | rollout-choice                       | rollout-choice                  | the eviction on its way to the API server
# causes           | causes certificate watch             | rollout-look hopeless           | why wanted pods are not Ready; see causes.sh
# causes-new       | causes                               | causes                          | the same while it is being found
# events           | facts                                | facts causes                    | Warnings of the namespace, the latest last
# events-unsorted  | facts                                | facts                           | the same as kubectl prints them
# events-before    | facts                                | facts                           | the version of the latest one at the first look
# objects          | facts                                | facts causes                    | what pods that are not Ready, and their claims, say
# looked           | facts causes                         | facts                           | when causes were last looked for
# unwell-since     | causes                               | causes                          | since when a wanted pod is missing or not Ready
# silent           | rollout-look                         | causes                          | Ready pods that do not serve
# hopeless-since   | hopeless                             | hopeless                        | since when there is a cause of that kind that only a person can mend
# certificate      | certificate                          | certificate                     | conditions of a Certificate
# requests         | certificate                          | certificate                     | what keeps requests for certificates
# certified        | certificate                          | watch                           | the certificate was issued
# ended            | rollout                              | watch                           | rollout.sh has ended
# waiting-since    | events                               | events                          | since when the status is a wait
# told             | events                               | events                          | when a wait was last told, and which
# event            | events                               | events                          | the event on its way to the API server
# said-REASON      | events                               | events                          | of the event of that reason: since when, how often, and its text
# unsaid           | events                               | events                          | why the last event could not be written
# watch            | watch                                | watch                           | a folder: what watch.sh has of these
#
# in memory as well, an answer that one process works on; their names end with its number, so that probes, hooks and duties never read
# each other's:
#
# marker           | kube                                 | kube reports                    | marker and request, a key a line
# claims           | reports                              | reports                         | volumes of higher ordinals
# statefulset      | kube                                 | kube                            | seven words about the StatefulSet
# sizes            | growth                               | growth                          | how large volumes are, and are to be
# small            | growth                               | growth                          | claims that ask for less than is wanted
# kube-error       | kube                                 | kube                            | what kubectl complained of
# ctl-error        | etcd auth                            | etcd                            | what etcdctl complained of
# list             | etcd                                 | etcd                            | the member list
# metrics          | etcd members downgrade               | etcd members duties downgrade   | a member's metrics
# versions         | downgrade                            | downgrade                       | which versions etcd says that it has
# refusals         | trust                                | trust                           | why this pod refuses certificates of members
# members          | address membership pre-stop          | address membership pre-stop     | members of this set
# leavers          | membership                           | membership                      | who is to leave, in the order of their turns
# voters           | membership                           | membership                      | voters that would remain
# table            | members                              | members                         | the member list by name
# figures          | members                              | members                         | role, version and size of a member
#
# On the volume (DATA_ROOT), beside the snapshots that people put there. Scripts of before and after a change of the program meet the
# same volume, so none of these names ever changes its meaning:
#
# file             | set or taken away by                 | read by                         | what it means
# default.etcd     | launch data formation join restore   | common v2 crash                 | what etcd keeps (DATA_DIR)
# identity         | identity                             | identity launch                 | of which cluster the data is
# ordinal          | identity                             | identity launch                 | of which pod of it
# member-id        | formation duties data                | duties data life epoch recovery pre-stop | the ID that the data carries
# cluster-id       | life data formation                  | life marker pre-stop            | the ID of the cluster that the data is of
# epoch            | epoch data                           | epoch                           | raised at each start and stop: tells a volume that went back in time
# held             | epoch launch data                    | epoch                           | the volume went back: member ID, epoch, the one it was seen at, the old word
# newer-life       | hold launch data                     | life hold                       | the request of the life for which the data here was held
# formation-nonce  | reports                              | reports                         | the number that tells this disk from any other
# formed           | join marker restore                  | marker                          | the cluster has formed, and the marker knows it
# unlaunched       | join launch restore                  | join                            | the ID that this disk added and under which no etcd ran yet
# joining          | join start duties data restore       | start data request crash        | how often etcd crashed as a learner; gone once it is a voter
# repairs          | crash                                | crash                           | how often the member was rebuilt because its data was corrupt
# set-aside        | data restore                         | data snapshot                   | one copy of data that counts no more
# restoring        | recovery restore                     | start restore                   | the request for a snapshot that is being carried out
# restored         | restore                              | restore recovery                | new data, complete, that only needs its place; `restored.part`: not complete
# recovering       | recovery data                        | start launch recovery crash     | the request to go on alone that is being carried out
# forced           | launch recovery data                 | recovery                        | etcd may have been started alone: there is no way back
# life             | recovery join data restore           | life restore                    | the request that the cluster here came of, if any
# unnoted          | recovery data                        | recovery life                   | the same, until the marker says so too
# write-proof      | volume                               | volume                          | shows that the volume can be written; gone at once

# Those of them that are notes, not folders: they are read before anything is decided.
# shellcheck disable=SC2034 # by volume.sh
NOTES='identity ordinal member-id cluster-id epoch held newer-life formation-nonce formed unlaunched joining repairs restoring recovering forced life unnoted'

# read_file PATH: prints the file's content, or nothing when there is none.
read_file() {
    if [ -f "$1" ]; then cat "$1"; fi
}

# first_line PATH: sets LINE to the file's first line, or to nothing when there is none. It starts no process: for what is read all the time.
first_line() {
    LINE=''
    if [ -f "$1" ]; then IFS= read -r LINE <"$1" || true; fi
}

# write_file PATH TEXT: replaces the file in one step; a reader or a crash never sees half of it. When it fails (the volume is
# full) the file is what it was: errexit does not hold in a function whose result is asked for, so each step says it itself.
write_file() {
    printf '%s\n' "$2" >"$1.tmp" && mv -f "$1.tmp" "$1"
}

# seen_since PATH [WHAT]: prints since when that file, in memory, has noted the same; it begins anew when that is something else, or its
# moment is of another boot.
seen_since() {
    local since='' what=''
    if [ -e "$1" ]; then read -r since what <"$1"; fi
    if [ "$what" != "${2:-}" ] || ! is_moment "$since"; then
        since=$(now)
        write_file "$1" "$since${2:+ $2}"
    fi
    printf '%s\n' "$since"
}

# write_durable PATH TEXT: write_file that is on the disk when it returns; for what must survive a power loss.
write_durable() {
    printf '%s\n' "$2" >"$1.tmp" && flush "$1.tmp" && mv -f "$1.tmp" "$1" && flush "$(dirname "$1")"
}

# flush PATH...: what was written to these files and folders is on the disk when it returns. busybox's own image has `fsync` for that, and a
# `sync` that flushes the whole node, and tells no error; other builds have no `fsync`, and a `sync` that takes paths.
flush() {
    if command -v fsync >/dev/null; then fsync "$@"; else sync "$@"; fi
}
