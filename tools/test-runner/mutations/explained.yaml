# Mutants that no test can notice. id and line as `npm test -- mutations --list` prints them.
- id: defrag/databases.sh:databases_next_candidate:1:false
  line: if [ ! -s "$SCRATCH_DIR/candidates" ]; then return 1; fi
  why: the `read` after it fails with 1 on an empty file as well, and nothing reads what it empties once there is no candidate
- id: job/cause.sh:cause_of_running_pod:3:true
  line: refused-clone) printf 'foreign final %s' "$output" && return ;;
  why: printf writes into a command substitution, and does not fail
- id: lib/text.sh:text_is_older_minor:3:true
  line: "[ -n \"$1\" ] && [ -n \"$2\" ] && [ \"$1\" != \"$2\" ] && [ \"$(printf '%s\\n%s\\n' \"$1\" \"$2\" | sort -t . -k 1,1n -k 2,2n | head -n 1)\" = \"$1\" ]"
  why: only saves time; an empty second minor sorts first, so the last comparison says no as well
- id: job/terminal.sh:terminal_cause:1:false
  line: if [ -z "$cause" ]; then
  why: only saves time; without a cause nothing is printed, and the empty kind that is recorded restarts the timer as well
- id: member/probes/live.sh:is_hung:1:true
  line: pid=$(pidof etcd) || return 1
  why: only saves time; without a process cpu_ticks reads /proc//stat, whose many lines are no number, so the next guard returns the same
- id: member/probes/live.sh:main:5:true
  line: if [ -e "$STATE_DIR/rebuilding" ]; then rm -f "$STATE_DIR/rebuilding"; fi
  why: only saves a process; rm -f of a file that is not there does nothing
- id: members.sh:find_alarms:1:true
  line: ALARMS=$(etcd_ctl "$LOCAL_CLIENT_URL" alarm list | sed -n 's/^memberID:\([0-9]*\)  *alarm:\([A-Z]*\).*/\1 \2/p' |
  why: the list ends with a plain assignment, and so succeeds anyway
- id: members.sh:find_alarms:3:false
  line: while read -r id alarm; do printf '%s %s\n' "$(text_hex "$id")" "$alarm"; done) || ALARMS=''
  why: never reached; without pipefail the status of the pipeline is that of its loop, whose printf does not fail
- id: member/reconcile/reconcile.sh:reconcile_round:7:true
  line: if [ -e "$STATE_DIR/recovery-since" ]; then rm -f "$STATE_DIR/recovery-since"; fi
  why: rm -f does nothing to a file that is not there; the test only saves a process in each round
- id: member/reconcile/reconcile.sh:reconcile_round:9:true
  line: if [ -e "$DATA_ROOT/joining" ]; then rm -f "$DATA_ROOT/joining"; fi
  why: rm -f does nothing to a file that is not there; the test only saves a process in each round
- id: member/bootstrap/learner.sh:learner_slot_is_free:2:false
  line: if [ -z "$line" ] || [ -z "$i" ] || etcd_http_get "$(pod_metrics_url "$i")/metrics" >/dev/null; then
  why: an empty line has no ordinal, so the next operand says the same
- id: member/scale-down.sh:scale_down_choose_next:1:false
  line: if [ ! -s "$SCRATCH_DIR/members.$$" ]; then return 1; fi
  why: without members the read at the end fails as well, and no caller looks at LEAVER after a failure
- id: member/scale-down.sh:scale_down_leave:6:true
  line: if kube_read_statefulset && ! scale_down_is_surplus; then
  why: a read that fails leaves STS_LIVE and STS_REPLICAS as they were, and scale_down_leave runs only while those say that the pod is surplus
- id: member/reconcile/reconcile.sh:reconcile_poll:9:true
  line: cluster_state_read_with_statefulset || round_poll_soon
  why: only changes the status of reconcile_poll, which reconcile_round ignores; that runs as a condition, so without errexit
- id: rollout/clients.sh:clients_reconcile_if_changed:7:true
  line: clients_reconcile && event_emit Normal Progress 'the client users are up to date'
  why: event_emit never fails; it only logs an event that it cannot write
- id: rollout/clients.sh:clients_find_voter:3:true
  line: '[ -n "$ordinal" ] && VOTER=$(pod_client_url "$ordinal")'
  why: pod_client_url only prints into a command substitution, and does not fail
- id: lib/etcd.sh:etcd_serving:2:true
  line: "--*) option=$1 && shift ;;"
  why: a plain assignment does not fail
- id: member/probes/live.sh:memory_hint:1:true
  line: pid=$(pidof etcd) || return 0
  why: only saves time; without a process awk reads /proc//status, which does not exist, and prints nothing
- id: lib/env.sh:top:2:true
  line: if [ -n "$TLS_OTHER_DIR" ] && [ -e "$TLS_OTHER_DIR/ca.crt" ]; then
  why: matters only in an image that has a file /ca.crt, which the tests' sandbox does not have
- id: member/launch.sh:launch_etcd:11:true
  line: if [ ! -e "$DATA_ROOT/namespace" ]; then file_write "$DATA_ROOT/namespace" "$POD_NAMESPACE"; fi
  why: only saves a write; fence_await_namespace stops data from another namespace before this line
- id: backup/archiver.sh:main:4:true
  line: if [ $$ != 1 ]; then exec "$@"; fi
  why: a test's shell is never PID 1; the continuous backup drill runs the other branch in a pod
- id: job/causes-file.sh:causes_file_get:3:always
  line: text) printf '%s' "$2" | cut -d ' ' -f 4- ;;
  why: it is the last field, and a static test shows that no caller asks for an unknown one
- id: job/observe.sh:observe_get:6:always
  line: text:*) observe_quoted 6 "$2" ;;
  why: it is the last branch, and callers ask for the other fields only of lines that have them
- id: lib/env.sh:env_use_state_dir:1:true
  line: if [ ! -d "$SCRATCH_DIR" ]; then mkdir -p "$SCRATCH_DIR"; fi
  why: only saves a process; mkdir -p does nothing to a directory that exists
- id: replace/replace.sh:replace:3:false
  line: if ! lost_choose "$DELETED" || [ "$EVIDENCE $CLAIM_GOING" != "$decided" ] || ! lost_is_replaceable; then
  why: when lost_choose fails it has emptied CLAIM_GOING, so the next comparison refuses as well
- id: member/probes/ready.sh:current_status:1:true
  line: 'grep -qsx ''reason-code: starting'' "$STATE_DIR/status" || file_read "$STATE_DIR/status"'
  why: only changes the status of current_status, which its caller ignores
