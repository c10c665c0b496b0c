#!/bin/sh
# shellcheck disable=SC2034 # other modules read these globals
# PVC expansion. A StatefulSet's volume claim template is immutable, so a larger size is kept in an annotation (STS_SIZE, empty
# until the first expansion). The rollout expands the existing PVCs, and a pod expands its own if that was created later.
#
# Sets: EXPANSION_STATUS

# pvc_expand ORDINALS...: requests STS_SIZE for those PVCs of these pods that request less, after a dry run for all of them.
# Succeeds once every bound PVC has that capacity; otherwise EXPANSION_STATUS says why not. A larger request is ignored: it cannot be
# reverted, and the storage may never satisfy it.
pvc_expand() {
    local claim why
    EXPANSION_STATUS=''
    if [ -z "${STS_SIZE:-}" ]; then return 0; fi
    if ! pvc_read_sizes "$@"; then
        EXPANSION_STATUS="cannot read the PVC sizes: $KUBE_ERROR"
        return 1
    fi
    pvc_smaller_than request "$STS_SIZE" <"$SCRATCH_DIR/sizes.$$" >"$SCRATCH_DIR/small.$$"
    if ! pvc_request_size server || ! pvc_request_size none; then return 1; fi
    if [ ! -s "$SCRATCH_DIR/small.$$" ]; then pvc_smaller_than capacity "$STS_SIZE" <"$SCRATCH_DIR/sizes.$$" >"$SCRATCH_DIR/small.$$"; fi
    if [ ! -s "$SCRATCH_DIR/small.$$" ]; then return 0; fi
    read -r claim why <"$SCRATCH_DIR/small.$$"
    EXPANSION_STATUS="the volume of $claim is being expanded to $STS_SIZE${why:+: $why}"
    return 1
}

# pvc_read_sizes ORDINALS...: writes the scratch file `sizes`, one PVC per line: name, request, capacity, condition message.
pvc_read_sizes() {
    local i columns names=''
    for i in "$@"; do names="$names datadir-$SET_NAME-$i"; done
    columns='NAME:.metadata.name,ASKED:.spec.resources.requests.storage,HAS:.status.capacity.storage,WHY:.status.conditions[*].message'
    # shellcheck disable=SC2086 # one word per PVC
    kube get persistentvolumeclaims $names --ignore-not-found --no-headers -o "custom-columns=$columns" >"$SCRATCH_DIR/sizes.$$"
}

# pvc_request_size server|none: requests STS_SIZE for the PVCs in the scratch file `small`. `server` makes it a dry run.
pvc_request_size() {
    local claim why size="{\"spec\":{\"resources\":{\"requests\":{\"storage\":\"$STS_SIZE\"}}}}"
    while read -r claim why; do
        if ! kube patch persistentvolumeclaim "$claim" --type=merge --dry-run="$1" -p "$size" >/dev/null; then
            EXPANSION_STATUS="PersistentVolumeClaim $claim cannot be expanded to $STS_SIZE: $KUBE_ERROR"
            return 1
        fi
    done <"$SCRATCH_DIR/small.$$"
}

# pvc_smaller_than request|capacity SIZE: reads lines of `sizes`, and prints the name and condition message of each bound PVC
# whose request or capacity is less than SIZE.
pvc_smaller_than() {
    awk -v field="$1" -v size="$2" '
        function bytes(quantity, unit, step, number, n) {
            unit = quantity
            sub(/^[0-9.]+([eE][0-9]+)?/, "", unit)
            number = quantity + 0
            if (unit == "m") return number / 1000
            step = unit ~ /i$/ ? 1024 : 1000
            for (n = unit == "" ? 0 : index("KMGTPE", toupper(substr(unit, 1, 1))); n > 0; n--) number *= step
            return number
        }
        $3 != "<none>" && bytes(field == "request" ? $2 : $3) < bytes(size) {
            name = $1
            $1 = $2 = $3 = ""
            sub(/^ +/, "")
            print name, ($0 == "<none>" ? "" : $0)
        }'
}
