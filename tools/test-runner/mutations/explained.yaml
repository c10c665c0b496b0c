# Mutants that no test can notice. id and line as `npm run test:mutations -- --list` prints them.
- id: member/reconcile/auth.sh:rotate_password:4:true
  line: 'if [ "$code" = 0 ]; then log ''user root has the new password of the Secret; the one before it opens nothing any more''; fi'
  why: only decides what is logged
- id: member/reconcile/auth.sh:rotate_password:4:false
  line: 'if [ "$code" = 0 ]; then log ''user root has the new password of the Secret; the one before it opens nothing any more''; fi'
  why: only decides what is logged
- id: defrag/databases.sh:find_candidate:1:false
  line: 'if [ ! -s "$STATE_DIR/candidates" ]; then return 1; fi'
  why: the `read` after it fails with 1 on an empty file as well, and nothing reads what it empties once there is no candidate
- id: backup/lib/source.sh:find_source:8:true
  line: 'if [ -n "$(DESPITE_CORRUPT=yes && serving $(ordinals "$MOST_REPLICAS"))" ]; then'
  why: the guard is the assignment `DESPITE_CORRUPT=yes`, which always succeeds
- id: job/cause.sh:cause_within:2:true
  line: 'REFUSED*) printf ''foreign final %s'' "$said" && return ;;'
  why: printf writes into a command substitution, and does not fail
- id: job/cause.sh:cause_within:5:true
  line: '''foreign ''*) printf ''foreign final REFUSED: its volume holds data of another cluster (identity %s); nothing was changed. kubectl describe pod %s shows what it says about that'' "$(marker_get "member-$1" | cut -d '' '' -f 2)" "$2" && return ;;'
  why: printf writes into a command substitution, and does not fail
- id: member/reconcile/downgrade.sh:is_older:3:true
  line: '[ -n "$1" ] && [ -n "$2" ] && [ "$1" != "$2" ] && [ "$(printf ''%s\n%s\n'' "$1" "$2" | sort -t . -k 1,1n -k 2,2n | head -n 1)" = "$1" ]'
  why: only saves time; an empty second minor sorts first, so the last comparison says no as well
- id: job/terminal.sh:hopeless:1:false
  line: 'if [ -z "$cause" ]; then'
  why: only saves time; without a cause nothing is printed, and the empty kind that is noted makes the time of the next cause begin anew as well
- id: member/probes/live.sh:hangs:1:true
  line: "pid=$(pidof etcd) || return 1"
  why: only saves time; without a process ticks_of reads /proc//stat, whose many lines are no number, so the next guard returns the same
- id: member/probes/live.sh:main:5:true
  line: 'if [ -e "$STATE_DIR/rebuilding" ]; then rm -f "$STATE_DIR/rebuilding"; fi'
  why: only saves a process; rm -f of a file that is not there does nothing
- id: members.sh:find_alarms:1:true
  line: 'ALARMS=$(ctl "$LOCAL_CLIENT_URL" alarm list | sed -n ''s/^memberID:\([0-9]*\)  *alarm:\([A-Z]*\).*/\1 \2/p'' |'
  why: the list ends with a plain assignment, and so succeeds anyway
- id: members.sh:find_alarms:3:false
  line: 'while read -r id alarm; do printf ''%s %s\n'' "$(hex "$id")" "$alarm"; done) || ALARMS='''''
  why: never reached; without pipefail the status of the pipeline is that of its loop, whose printf does not fail
- id: member/reconcile/reconcile.sh:duty_round:7:true
  line: 'if [ -e "$STATE_DIR/recovery-since" ]; then rm -f "$STATE_DIR/recovery-since"; fi'
  why: rm -f does nothing to a file that is not there; the test only saves a process in each round
- id: member/reconcile/reconcile.sh:duty_round:9:true
  line: 'if [ -e "$DATA_ROOT/joining" ]; then rm -f "$DATA_ROOT/joining"; fi'
  why: rm -f does nothing to a file that is not there; the test only saves a process in each round
- id: member/launch.sh:order_comparison:5:true
  line: 'if [ "$1" != new ] && [ -n "$(FETCH_SECONDS=1 && serving $(others 5))" ]; then compared=true; fi'
  why: the guard is the assignment FETCH_SECONDS=1, which always succeeds
- id: member/bootstrap/learner.sh:slot_is_free:2:false
  line: 'if [ -z "$line" ] || [ -z "$i" ] || fetch "$(metrics_url_of "$i")/metrics" >/dev/null; then'
  why: an empty line has no ordinal, so the next operand says the same
- id: lib/membership.sh:next_to_leave:1:false
  line: 'if [ ! -s "$STATE_DIR/members.$$" ]; then return 1; fi'
  why: without members the read at the end fails as well, and no caller looks at LEAVER after a failure
- id: member/pre-stop.sh:leave:6:true
  line: "if read_statefulset && ! beyond; then"
  why: a read that fails leaves STS_LIVE and STS_REPLICAS as they were, and leave only begins, and only goes on, while those say beyond
- id: member/reconcile/reconcile.sh:look:8:true
  line: "read_objects || look_again"
  why: only changes the status of look, which duty_round does not ask for; that runs as a condition, so without errexit
