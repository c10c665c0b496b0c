#!/bin/sh
# shellcheck disable=SC2034 # other modules read these globals
# Requests to the local etcd and to other members, with and without a login.
#
# Sets: CLUSTER CTL_ERROR HAS_LEADER IS_LEADER IS_LEARNER LIST SERVER_ID SERVER_VERSION VOTER

CTL_ERROR=''      # why the last call failed

# etcd_http_get URL [SECONDS]: prints the response body. Fails on any status but 200, or after SECONDS (default HTTP_SECONDS).
# musl gives up at a broken search domain, so the name of a joined cluster's member gets a second attempt with a final dot.
# resources/pods/dns.ts keeps our own names out of the search.
etcd_http_get() {
    local scheme="${1%%://*}" rest="${1#*://}" host
    host=${rest%%[:/]*}
    if etcd_wget "$@"; then return 0; fi
    case $host in
        "$SET_NAME"-*."$POD_NAMESPACE.svc.$CLUSTER_DOMAIN") return 1 ;;
        *.*[a-z]) etcd_wget "$scheme://$host.${rest#"$host"}" "${2:-}" ;;
        *) return 1 ;;
    esac
}

# etcd_wget URL [SECONDS]: one attempt of etcd_http_get.
etcd_wget() {
    timeout "${2:-$HTTP_SECONDS}" wget -q -O - "$1" 2>/dev/null
}

# etcd_ctl ENDPOINT ARGS...: runs etcdctl as root against one endpoint. The password is passed in the environment of that process,
# never in its arguments. A cluster with auth disabled ignores it.
etcd_ctl() {
    etcd_ctl_with_password "$PASSWORD_FILE" "$@"
}

# etcd_ctl_with_password FILE ENDPOINT ARGS...: etcd_ctl with the root password in FILE.
etcd_ctl_with_password() {
    local file="$1" endpoint="$2" dial="$CTL_DIAL_SECONDS" code=0
    shift 2
    if text_contains " $endpoint " " ${JOIN_EXISTING:-} "; then dial=$FOREIGN_DIAL_SECONDS; fi
    ETCDCTL_USER=root ETCDCTL_PASSWORD=$(cat "$file") \
        timeout "$CTL_SECONDS" etcdctl --endpoints="$endpoint" --dial-timeout="${dial}s" --command-timeout="${CTL_COMMAND_SECONDS}s" "$@" \
        2>"$SCRATCH_DIR/ctl-error.$$" || code=$?
    case $code in
        0) return 0 ;;
        124 | 143) CTL_ERROR="no answer from etcd within $CTL_SECONDS s" ;;
        *) CTL_ERROR=$(etcd_ctl_error) ;;
    esac
    return 1
}

# etcd_ctl_anonymous ENDPOINT ARGS...: runs etcdctl without a login, and discards its output. etcd_ctl_error prints why it failed.
etcd_ctl_anonymous() {
    local endpoint="$1"
    shift
    timeout "$CTL_SECONDS" etcdctl --endpoints="$endpoint" --dial-timeout="${CTL_DIAL_SECONDS}s" --command-timeout="${CTL_COMMAND_SECONDS}s" \
        "$@" >/dev/null 2>"$SCRATCH_DIR/ctl-error.$$"
}

# etcd_anonymous_read ENDPOINT [FLAG]: prints allowed, refused or unknown.
etcd_anonymous_read() {
    local endpoint="$1"
    shift
    if etcd_ctl_anonymous "$endpoint" get --limit=1 --keys-only / "$@"; then
        echo allowed
    else
        case $(etcd_ctl_error) in
            *'user name is empty') echo refused ;;
            *) echo unknown ;;
        esac
    fi
}

# etcd_ctl_error: prints etcdctl's last error line, skipping the JSON log of its client library.
etcd_ctl_error() {
    local text
    text=$(grep -v '^{' "$SCRATCH_DIR/ctl-error.$$" | tail -n 1 | cut -c 1-300)
    printf '%s' "${text:-no answer from etcd in time}"
}

# etcd_read_members ENDPOINT: sets LIST (the linearizable member list) and CLUSTER (the cluster ID) from one voter. Before etcd
# 3.5 the list may be stale, so a linearizable read on the same endpoint comes first. etcd 3.5 may have joined such a cluster.
etcd_read_members() {
    case ${SERVER_VERSION:=$(etcd --version | awk '/^etcd Version:/ { print $3 }')}${JOIN_EXISTING:+ foreign} in
        3.4.* | 3.5.*foreign) etcd_ctl "$1" get --limit=1 --keys-only / >/dev/null || return 1 ;;
    esac
    etcd_ctl "$1" member list -w fields >"$SCRATCH_DIR/list.$$" || return 1
    CLUSTER=$(text_hex "$(awk '$1 == "\"ClusterID\"" { print $3; exit }' "$SCRATCH_DIR/list.$$")")
    LIST=$(etcd_parse_members <"$SCRATCH_DIR/list.$$" | etcd_ids_to_hex)
}

# etcd_ids_to_hex: converts the decimal IDs in a member list to hex, as etcd prints them.
etcd_ids_to_hex() {
    local id rest
    while IFS=, read -r id rest; do printf '%s,%s\n' "$(text_hex "$id")" "$rest"; done
}

# etcd_parse_members: converts `member list -w fields` to one line per member; see membership.sh. IDs stay decimal, because they
# are too large for awk.
etcd_parse_members() {
    awk '
        function flush() {
            if (id != "") printf "%s, %s, %s, %s, %s, %s\n", id, name == "" ? "unstarted" : "started", name, peers, clients, learner
            id = name = peers = clients = learner = ""
        }
        { value = $0; sub(/^[^:]*: /, "", value); gsub(/^"|"$/, "", value) }
        $1 == "\"ID\"" { flush(); id = value }
        $1 == "\"Name\"" { name = value }
        $1 == "\"PeerURL\"" { peers = peers (peers == "" ? "" : ",") value }
        $1 == "\"ClientURL\"" { clients = clients (clients == "" ? "" : ",") value }
        $1 == "\"IsLearner\"" { learner = value }
        END { flush() }'
}

# etcd_serves ORDINAL [OPTION]: whether that member reports that it is a voter with a quorum; --quick waits less long. A member
# that is being adopted reports this only on its client port. Under alarm CORRUPT no member serves, so that a new member cannot
# copy bad data. Members may still leave, so callers that count votes pass --ignore-corruption.
etcd_serves() {
    local check=readyz seconds="$HTTP_SECONDS"
    case ${2:-} in
        --ignore-corruption) check='readyz?exclude=data_corruption' ;;
        --quick) seconds=$QUICK_HTTP_SECONDS ;;
    esac
    etcd_http_get "$(pod_metrics_url "$1")/$check" "$seconds" >/dev/null ||
        { [ -n "${ADOPT:-}" ] && etcd_http_get "$(pod_client_url "$1")/health" "$seconds" | grep -q '"health": *"true"'; }
}

# etcd_serving [OPTION] ORDINALS...: prints the ordinals that serve, sorted. It asks in parallel, so dead members cost one timeout.
etcd_serving() {
    local i option=''
    case ${1:-} in
        --*) option=$1 && shift ;;
    esac
    {
        for i in "$@"; do
            if etcd_serves "$i" "$option"; then echo "$i"; fi &
        done
        wait
    } | sort -n
}

# etcd_has_quorum: whether the local member can confirm a quorum, without DNS. An isolated leader still calls itself leader for a
# second or two, and writes to the cluster state are permanent.
etcd_has_quorum() {
    etcd_http_get "$LOCAL_METRICS_URL/readyz?exclude=data_corruption" >/dev/null
}

# etcd_others_have_quorum COUNT: whether another ordinal below COUNT serves, which implies a quorum. It needs no login, so a
# quorum with a different password counts too.
etcd_others_have_quorum() {
    # shellcheck disable=SC2046 # one word per ordinal
    [ -n "$(etcd_serving $(pod_other_ordinals "$1"))" ]
}

# etcd_ask_others COUNT [CLUSTER_ID [OPTION]]: sets LIST, CLUSTER and VOTER (the endpoint that answered). Asks the other ordinals
# below COUNT, then the JOIN_EXISTING members. Learners cannot answer, so an answer comes from a voter with a quorum. It is
# evidence only about that cluster, so with CLUSTER_ID other clusters are skipped. Sets CTL_ERROR and fails if no member answers.
etcd_ask_others() {
    local asked
    asked=$(pod_other_ordinals "$1")
    CTL_ERROR='there is no other member to ask'
    if [ -z "$asked${JOIN_EXISTING:-}" ]; then return 1; fi
    CTL_ERROR='no other member serves'
    # shellcheck disable=SC2046,SC2086 # one word per ordinal and per URL
    for VOTER in $(pod_client_urls $(etcd_serving ${3:-} $asked)) ${JOIN_EXISTING:-}; do
        if ! etcd_read_members "$VOTER"; then continue; fi
        if [ -z "${2:-}" ] || [ "$CLUSTER" = "$2" ]; then return 0; fi
        CTL_ERROR="$VOTER belongs to another cluster, $CLUSTER"
    done
    return 1
}

# etcd_read_metrics [URL]: sets HAS_LEADER, IS_LEADER, IS_LEARNER (0 or 1) and SERVER_ID (hex) from the metrics at URL, by default
# the local ones. Needs no login.
etcd_read_metrics() {
    etcd_http_get "${1:-$LOCAL_METRICS_URL}/metrics" >"$SCRATCH_DIR/metrics.$$" || return 1
    # shellcheck disable=SC2046 # four words by construction
    set -- $(awk '
        !/^etcd_server_i?[dhs]/ { next }
        $1 == "etcd_server_has_leader" { has = $2 }
        $1 == "etcd_server_is_leader" { is = $2 }
        $1 == "etcd_server_is_learner" { learner = $2 }
        /^etcd_server_id[{]/ { split($0, part, "\""); id = part[2] }
        END { print has + 0, is + 0, learner + 0, id }' "$SCRATCH_DIR/metrics.$$")
    if [ $# -ne 4 ]; then return 1; fi
    HAS_LEADER=$1 IS_LEADER=$2 IS_LEARNER=$3 SERVER_ID=$4
}
