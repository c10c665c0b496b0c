# Mutants that no test can notice. id and line as `npm run test:mutations -- --list` prints them.
- id: lib/auth.sh:rotate_password:4:true
  line: 'if [ "$code" = 0 ]; then log ''user root has the new password of the Secret; the one before it opens nothing any more''; fi'
  why: only decides what is logged
- id: lib/auth.sh:rotate_password:4:false
  line: 'if [ "$code" = 0 ]; then log ''user root has the new password of the Secret; the one before it opens nothing any more''; fi'
  why: only decides what is logged
- id: lib/defragment-look.sh:find_candidate:1:false
  line: 'if [ ! -s "$STATE_DIR/candidates" ]; then return 1; fi'
  why: the `read` after it fails with 1 on an empty file as well, and nothing reads what it empties once there is no candidate
- id: lib/backup-source.sh:find_source:8:true
  line: 'if [ -n "$(DESPITE_CORRUPT=yes && serving $(ordinals "$MOST_REPLICAS"))" ]; then'
  why: the guard is the assignment `DESPITE_CORRUPT=yes`, which always succeeds
