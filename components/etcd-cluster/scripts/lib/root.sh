#!/bin/sh
# shellcheck disable=SC2034 # other modules read these globals
# Acts as root without the password, on an etcd that this pod has started with the flag of root_token_flag. This weakens nothing:
# the pod has the data files, and can read all of them without a password.
#
# Sets: CTL_ERROR

# root_token_flag: creates a random key, and prints the flag that makes etcd accept tokens that are signed with it.
root_token_flag() {
    head -c 32 /dev/urandom | sha256sum | head -c 64 | tr '0-9' 'g-p' >"$SCRATCH_DIR/token-key"
    echo "--auth-token=jwt,sign-method=HS256,priv-key=$SCRATCH_DIR/token-key"
}

# root_token: prints a JWT for root, with an auth revision that is never too old. busybox has no HMAC, but the key has 64 letters from a
# to p, so `tr` can do its two XORs.
root_token() {
    local claims
    claims=$(printf '{"alg":"HS256","typ":"JWT"}' | root_base64url).$(printf '{"username":"root","revision":1e15}' | root_base64url)
    printf '%s.' "$claims"
    {
        tr 'a-p' '=>?89:;45670123,' <"$SCRATCH_DIR/token-key"
        {
            tr 'a-p' 'WTURSPQ^_\134\135Z\133XYF' <"$SCRATCH_DIR/token-key"
            printf '%s' "$claims"
        } | root_binary_sha256
    } | root_binary_sha256 | root_base64url
}

# root_binary_sha256: prints the SHA-256 of its input as bytes.
root_binary_sha256() {
    sha256sum | cut -c 1-64 | xxd -r -p
}

# root_base64url: encodes its input as JWTs require.
root_base64url() {
    base64 | tr -d '=\n' | tr '+/' '\055_'
}

# root_post PORT METHOD JSON: calls the JSON gateway on that local port and prints the response; fails with CTL_ERROR.
# wget would expose the token in its arguments.
root_post() {
    local answer="$SCRATCH_DIR/root-answer"
    : >"$answer"
    # shellcheck disable=SC2094 # the request only checks whether the answer has begun
    root_write_request "$2" "$3" "$answer" | { timeout "$ROOT_REQUEST_SECONDS" nc "$LOCAL_ADDRESS" "$1" || echo 'no answer from etcd'; } >>"$answer" 2>/dev/null
    CTL_ERROR=$(tail -n 1 "$answer" | cut -c 1-300)
    grep -q '^HTTP/1.. 200' "$answer" && tail -n 1 "$answer"
}

# root_write_request METHOD JSON ANSWER_FILE: prints the HTTP request, and waits for the answer. etcd cancels a request once its
# client stops sending.
root_write_request() {
    local since
    since=$(clock_now)
    printf 'POST /v3/%s HTTP/1.0\r\nAuthorization: %s\r\nContent-Length: %s\r\n\r\n%s' "$1" "$(root_token)" "$(printf '%s' "$2" | wc -c)" "$2"
    until [ -s "$3" ] || clock_elapsed "$since" "$ROOT_REQUEST_SECONDS"; do sleep 0.1; done
}

# root_reset PORT: gives root the password from the Secret; fails with CTL_ERROR. If the data has auth off, it deletes root instead,
# which auth_enable would take for an unknown user. With auth on, etcd refuses that anonymous request.
root_reset() {
    CTL_ERROR=$(password_problem)
    if [ -n "$CTL_ERROR" ]; then return 1; fi
    if etcd_ctl_anonymous "http://$LOCAL_ADDRESS:$1" user delete root; then return 0; fi
    CTL_ERROR=$(etcd_ctl_error)
    case $CTL_ERROR in
        *'user name not found') return 0 ;;
        *'user name is empty') root_post "$1" auth/user/changepw "$(password_login_json name)" >/dev/null ;;
        *) return 1 ;;
    esac
}

# root_disarm_alarms PORT: disarms all alarms; fails with CTL_ERROR.
root_disarm_alarms() {
    local alarm
    root_post "$1" maintenance/alarm '{"action":"GET"}' >"$SCRATCH_DIR/alarms" || return 1
    for alarm in $(tr -d ' ' <"$SCRATCH_DIR/alarms" | tr '{}' '\n' | grep '"alarm":'); do
        root_post "$1" maintenance/alarm "{\"action\":\"DEACTIVATE\",$alarm}" >/dev/null || return 1
    done
}
