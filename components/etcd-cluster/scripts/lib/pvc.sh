#!/bin/sh
# shellcheck disable=SC2034 # other modules read these globals
# Volumes that are to be larger than the claim template of the StatefulSet says, which nobody can change: STS_SIZE, from an annotation, is
# empty where none has grown. The rollout enlarges those that there are, and a pod its own when that was made anew.
#
# Sets: GROWTH

# pvc_expand ORDINALS...: one look at the claims of these pods. Asks for more where one asks for less than STS_SIZE, and first whether that would be
# taken for all of them. Succeeds when all that have a volume have it that large; else GROWTH says what is waited for. What claims ask for beyond that does
# not count: nobody can take it back, and the storage may not have it.
pvc_expand() {
    local claim why
    GROWTH=''
    if [ -z "${STS_SIZE:-}" ]; then return 0; fi
    if ! pvc_read_sizes "$@"; then
        GROWTH="the sizes of the volumes are not known: $KUBE_ERROR"
        return 1
    fi
    pvc_smaller_than 2 "$STS_SIZE" <"$STATE_DIR/sizes.$$" >"$STATE_DIR/small.$$"
    if ! pvc_request_size server || ! pvc_request_size none; then return 1; fi
    if [ ! -s "$STATE_DIR/small.$$" ]; then pvc_smaller_than 3 "$STS_SIZE" <"$STATE_DIR/sizes.$$" >"$STATE_DIR/small.$$"; fi
    if [ ! -s "$STATE_DIR/small.$$" ]; then return 0; fi
    read -r claim why <"$STATE_DIR/small.$$"
    GROWTH="the volume of $claim is being enlarged to $STS_SIZE${why:+: $why}"
    return 1
}

# pvc_read_sizes ORDINALS...: writes the file sizes, a claim a line: its name, what it asks for, what it has, and what is said of that.
pvc_read_sizes() {
    local i columns names=''
    for i in "$@"; do names="$names datadir-$SET_NAME-$i"; done
    columns='NAME:.metadata.name,ASKED:.spec.resources.requests.storage,HAS:.status.capacity.storage,WHY:.status.conditions[*].message'
    # shellcheck disable=SC2086 # one word a claim
    kube get persistentvolumeclaims $names --ignore-not-found --no-headers -o "custom-columns=$columns" >"$STATE_DIR/sizes.$$"
}

# pvc_request_size server|none: changes what the claims of the file small ask for; with `server` it only asks whether that would be taken.
pvc_request_size() {
    local claim why size="{\"spec\":{\"resources\":{\"requests\":{\"storage\":\"$STS_SIZE\"}}}}"
    while read -r claim why; do
        if ! kube patch persistentvolumeclaim "$claim" --type=merge --dry-run="$1" -p "$size" >/dev/null; then
            GROWTH="PersistentVolumeClaim $claim cannot be enlarged to $STS_SIZE: $KUBE_ERROR"
            return 1
        fi
    done <"$STATE_DIR/small.$$"
}

# pvc_smaller_than N SIZE: of standard input, a claim a line (name, what it asks for, what it has, why), those with a volume whose Nth word is
# less than that size; prints the name, and why it has not grown yet.
pvc_smaller_than() {
    awk -v n="$1" -v size="$2" '
        function bytes(quantity, unit, step, number, n) {
            unit = quantity
            sub(/^[0-9.]+([eE][0-9]+)?/, "", unit)
            number = quantity + 0
            if (unit == "m") return number / 1000
            step = unit ~ /i$/ ? 1024 : 1000
            for (n = unit == "" ? 0 : index("KMGTPE", toupper(substr(unit, 1, 1))); n > 0; n--) number *= step
            return number
        }
        $3 != "<none>" && bytes($n) < bytes(size) {
            name = $1
            $1 = $2 = $3 = ""
            sub(/^ +/, "")
            print name, ($0 == "<none>" ? "" : $0)
        }'
}
