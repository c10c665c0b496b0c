#!/bin/sh
# shellcheck disable=SC2034 # other modules read these constants
# The members' timeouts, each with its reason. env.sh sources this module. Tests shorten the values that the environment can override.

# Requests. Jobs use these too.
KUBECTL_SECONDS=5         # one call of the API server; callers retry, so a hung connection is abandoned early
HTTP_SECONDS=3            # health and metrics; a dead member delays every check of the quorum by this long
QUICK_HTTP_SECONDS=1      # health checks that must not hold up a start, a probe or the disk watcher
CTL_DIAL_SECONDS=2        # etcdctl's connection and login; etcdctl's own default
FOREIGN_DIAL_SECONDS=8    # a member of the Bitnami chart has a low CPU limit, and signs its tokens with RSA
USER_DIAL_SECONDS=10      # the users' etcdctl does not retry, and with little CPU a login takes seconds
CTL_COMMAND_SECONDS=5     # etcdctl's request; etcdctl's own default
CTL_SECONDS=9             # the whole etcdctl process; exceeds dial plus request, so that etcdctl reports its own error
TLS_CHECK_SECONDS=4       # a handshake and a request, two seconds each, while there may be no quorum
GATEWAY_SECONDS=5         # an HTTP request to the local etcd that the reconcile loop repeats on failure
ROOT_REQUEST_SECONDS=60   # a request to an etcd that has just started on restored data, and may still be loading it
V2_CHECK_SECONDS=20       # the scan for v2 data blocks the reconcile loop, which must veto within VETO_SECONDS
REPORT_METRICS_SECONDS=10 # the metrics in a report; with the next, it stays below the 20 s for which the command waits
REPORT_QUORUM_SECONDS=5   # the check of the quorum in a report
SAMPLE_SECONDS=15         # between two samples for a report; doctor needs three intervals to tell a slow disk from a slow moment

# Probes.
STARTUP_PROBE_SECONDS=5  # one run; each failure is a pod event, and the kubelet's timeout is 10 s
STARTUP_SECONDS=60       # the startup probe then passes, so that it never ends a pod that waits by design
READYZ_SECONDS=7         # just below the kubelet's timeout of 8 s
SLOW_READYZ_SECONDS=4    # after a slower answer, the alarm checks would not fit into the kubelet's timeout
LIVEZ_SECONDS=4          # leaves HTTP_SECONDS of the kubelet's 8 s for the check for a rebuild
IDLE_START_SECONDS=300   # a starting etcd that uses no CPU for this long hangs; a WAL replay always uses some
REBUILD_SECONDS=600      # a defragmentation, an incoming snapshot or a hash, during which /livez does not answer
DISK_STALL_SECONDS=4     # two polls without any progress; a disk that is merely slow still completes writes

# Starting and joining.
WRITE_TEST_SECONDS=10                  # a successful test write is reused, because a waiting pod polls twice a second
JOIN_EXPANSION_SECONDS=60              # a new PVC's expansion; some drivers never expand a mounted volume, and the data may fit
SILENT_LEARNER_SECONDS=60              # lets a learner's pod restart before it loses the only learner slot
CONFIRM_SECONDS=${CONFIRM_SECONDS:-3}  # peers must reach this member for longer than their dial timeout
DNS_CACHE_SECONDS=45                   # caches keep a pod's old address for up to 30 s, so a longer failure has another cause
RECONNECT_SECONDS=10                   # peers redial a restarted etcd at once; one that still fails must not keep the pod unready
STABLE_RUN_SECONDS=60                  # an etcd that ran this long is not in a crash loop, so the pause before a restart is reset
CRASH_RESET_SECONDS=600                # the kubelet also forgets crashes after ten minutes
PASSWORD_RESET_SECONDS=60              # between two attempts to reset root's password, each of which restarts etcd twice

# Stopping and scale-down.
PRE_STOP_SECONDS=${PRE_STOP_SECONDS:-145}   # the whole preStop hook; leaves etcd at least 30 s of the pod's grace period of 180 s
LAST_ATTEMPT_SECONDS=15                     # no attempt to leave starts this close to the hook's end, because one call may take as long
API_RETRY_SECONDS=${API_RETRY_SECONDS:-60}  # the hook retries the API server; meanwhile the leader may reach it and remove this member
TRANSFER_SECONDS=20                         # all attempts to transfer leadership, which must leave the hook time for the removal
LEAVE_TURN_SECONDS=20                       # a departing member lets higher ordinals remove themselves, before it removes them
SURPLUS_GRACE_SECONDS=8                     # the leader lets a serving surplus member transfer leadership and remove itself
FOLLOWER_DELAY_SECONDS=12                   # followers remove a surplus member later, only in case the leader cannot log in
SURPLUS_FAST_POLL_SECONDS=90                # a surplus member that remains this long is blocked, so polling slows down
NO_SURPLUS_SECONDS=60                       # a member list without surplus members is reused, because reading it costs a login
LEAVING_OVERDUE_SECONDS=240                 # well past the grace period, so the pod was not deleted and only its container restarted
STATEFULSET_ADOPTION_SECONDS=30             # a pod that outlasts its StatefulSet by this long was orphaned, not deleted with it

# Recovery.
VETO_SECONDS=${VETO_SECONDS:-60}             # a live quorum has this long to refuse a recovery, which would lose its writes
VETO_POLL_SECONDS=$((VETO_SECONDS * 2 / 5))  # every member polls at least twice per veto period
VETO_OUTAGE_SECONDS=$((VETO_SECONDS / 4))    # a longer outage of the API server may have prevented a veto, so the period restarts
AGREEMENT_SECONDS=$((VETO_SECONDS * 3 / 4))  # no recovery can have begun this soon after the cluster state named this generation
MISMATCH_SECONDS=$((VETO_SECONDS / 2))       # the leader's time to repair a wrong cluster state, before a member is fenced
ACCEPT_SECONDS=$VETO_SECONDS                 # after a majority of the accepted volumes has reported, the others may still be starting
COPY_RETRY_SECONDS=10                        # between two attempts to copy the database, each of which may fill the volume
EPOCH_SECONDS=600                            # a rollback to a volume snapshot that is younger than this may go undetected
