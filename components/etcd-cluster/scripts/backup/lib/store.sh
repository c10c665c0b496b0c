#!/bin/sh
# shellcheck disable=SC2034 # other modules read these globals
# Access to the backup store: a bucket, or a directory on a volume. rclone is configured only through the environment, so that no
# credential appears in a config file, an argument or a log.
#
# Sets: HTTPS_PROXY HTTP_PROXY NO_PROXY SSL_CERT_DIR STORE_ERROR

: "${DESTINATION:?}"                      # root of the store: store:BUCKET/PREFIX, or a path
STORE_SECONDS=${STORE_SECONDS:-1200}      # timeout for one file transfer
STORE_SECRET=$SECRETS_DIR/store           # one file per credential, and an optional ca.crt
STORE_ERROR=''                            # why the last call failed

# store_open: configures rclone. The pod template sets the non-secret options of the remote named "store".
store_open() {
    export RCLONE_ASK_PASSWORD=false RCLONE_LOG_LEVEL=ERROR
    export RCLONE_RETRIES="${STORE_RETRIES:-3}" RCLONE_LOW_LEVEL_RETRIES="${STORE_RETRIES:-3}" RCLONE_CONTIMEOUT="${STORE_PAUSE:-60}s" RCLONE_TIMEOUT="${STORE_PAUSE:-60}s"
    # A partial upload may have its final name: without a manifest it is ignored, and deleted later.
    export RCLONE_INPLACE=true
    # rclone takes an ETag for an MD5, which it is not under SSE-KMS. The scripts compare every download themselves.
    export RCLONE_IGNORE_CHECKSUM=true
    case ${RCLONE_CONFIG_STORE_TYPE:-} in
        s3) store_load_s3_keys ;;
        azureblob) store_load_azure_keys ;;
        gcs) store_load_gcs_key ;;
    esac
    if [ -e "$STORE_SECRET/ca.crt" ]; then
        export RCLONE_CA_CERT="$STORE_SECRET/ca.crt"
        # The clouds' SDKs request tokens with a client of their own. Unlike AWS_CA_BUNDLE, this keeps the public CAs.
        export SSL_CERT_DIR="$STORE_SECRET:${SSL_CERT_DIR:-/etc/ssl/certs}"
    fi
    store_use_proxy
}

# store_secret KEYS...: prints the first of these entries that the store's Secret has, without line breaks and quotes; fails if it has none.
store_secret() {
    local key
    for key in "$@"; do
        if [ -s "$STORE_SECRET/$key" ]; then
            tr -d '\r\n' <"$STORE_SECRET/$key" | store_unquote
            return
        fi
    done
    return 1
}

# store_unquote: removes a pair of quotes around its input, which kubectl keeps from an env file. No credential has its own.
store_unquote() {
    sed -e 's/^"\(.*\)"$/\1/' -e "s/^'\(.*\)'\$/\1/"
}

# store_use_identity KEYS: lets the cloud's SDK find the ServiceAccount's identity, or fails the step because KEYS are missing.
store_use_identity() {
    if [ -z "${STORE_IDENTITY:-}" ]; then step_fail store "the store's Secret does not exist in namespace $POD_NAMESPACE, or it has no $1"; fi
    export RCLONE_CONFIG_STORE_ENV_AUTH=true
}

# store_use_proxy: sends requests through the store's proxy, or else the platform's, except those for the API server and for the
# node's credential services.
store_use_proxy() {
    local url
    url=$(store_secret proxy-url) || url=${STORE_PROXY:-}
    export NO_PROXY="${KUBERNETES_SERVICE_HOST:-},169.254.0.0/16,fd00:ec2::/32,metadata.google.internal"
    if [ -z "$url" ]; then
        NO_PROXY=$NO_PROXY,$PLATFORM_NO_PROXY
        return
    fi
    # rclone would take a part of a malformed URL for the host, or use no proxy at all.
    if ! printf '%s\n' "$url" | grep -Eqx "([a-z0-9]+://)?(([[:alnum:]._:~!\$&()*+,;=@-]|%[[:xdigit:]]{2})+@)?[][[:alnum:]._:-]+/?"; then
        step_fail store "backup.proxy, or proxy-url in the store's Secret, must have the form http://USER:PASSWORD@HOST:PORT. Percent-encode special characters in the password"
    fi
    export HTTPS_PROXY="$url" HTTP_PROXY="$url"
}

# store_load_s3_keys: loads the access key and the optional session token.
store_load_s3_keys() {
    if ! RCLONE_CONFIG_STORE_ACCESS_KEY_ID=$(store_secret access-key-id AWS_ACCESS_KEY_ID); then
        store_use_identity 'access-key-id or AWS_ACCESS_KEY_ID'
        return
    fi
    RCLONE_CONFIG_STORE_SECRET_ACCESS_KEY=$(store_secret secret-access-key AWS_SECRET_ACCESS_KEY) ||
        step_fail store "the store's Secret has no secret-access-key or AWS_SECRET_ACCESS_KEY"
    export RCLONE_CONFIG_STORE_ACCESS_KEY_ID RCLONE_CONFIG_STORE_SECRET_ACCESS_KEY
    if RCLONE_CONFIG_STORE_SESSION_TOKEN=$(store_secret session-token AWS_SESSION_TOKEN); then export RCLONE_CONFIG_STORE_SESSION_TOKEN; fi
}

# store_load_gcs_key: points rclone at the key of a Google service account.
store_load_gcs_key() {
    if [ -s "$STORE_SECRET/service-account.json" ]; then
        export RCLONE_CONFIG_STORE_SERVICE_ACCOUNT_FILE="$STORE_SECRET/service-account.json"
    else
        store_use_identity service-account.json
    fi
}

# store_load_azure_keys: loads sas-url, which grants access to one container only, or else account-key.
store_load_azure_keys() {
    if [ -e "$STORE_SECRET/sas-url" ]; then
        RCLONE_CONFIG_STORE_SAS_URL=$(store_unquote <"$STORE_SECRET/sas-url")
        # rclone would log a malformed URL, token included.
        case $RCLONE_CONFIG_STORE_SAS_URL in
            *[[:cntrl:][:space:]]*) step_fail store "sas-url in the store's Secret contains a space or a line break" ;;
            https://*[?]?* | http://*[?]?*) ;;
            *) step_fail store "sas-url in the store's Secret must have the form https://ACCOUNT.blob.core.windows.net/CONTAINER?TOKEN" ;;
        esac
        export RCLONE_CONFIG_STORE_SAS_URL
    elif RCLONE_CONFIG_STORE_KEY=$(store_secret account-key); then
        export RCLONE_CONFIG_STORE_KEY
    else
        store_use_identity 'sas-url or account-key'
    fi
}

# store_rclone SECONDS ARGS...: runs rclone with a timeout; fails with STORE_ERROR.
store_rclone() {
    local limit="$1" code=0
    shift
    step_run_bounded "$limit" rclone --config '' "$@" 2>"$SCRATCH_DIR/store-error.$$" || code=$?
    case $code in
        0) return 0 ;;
        124 | 137 | 143) STORE_ERROR="rclone timed out after $limit s" ;;
        *) STORE_ERROR=$(store_error) ;;
    esac
    return 1
}

# store_error: prints rclone's last error without its timestamp, attempt count, URL signatures and passwords. A long error keeps
# its start (the operation) and its end (the reason). Advice comes first, because the results and events cut a long message.
store_error() {
    local text
    text=$(sed -e 's/^[0-9/]* [0-9:]* //; s/^ERROR : Attempt .* errors and: //; s/ HostID: [^ ]*,//; s/[.]$//' \
        -e 's/sig=[^& "]*/sig=.../g; s|://[^/ "]*@|://...@|g' "$SCRATCH_DIR/store-error.$$" | grep -v -e '^$' -e "Can't retry any" | tail -n 1 |
        awk '{ if (length($0) > 400) $0 = substr($0, 1, 150) " ... " substr($0, length($0) - 244); print }') || true
    case $text in
        *'signed by unknown authority'* | *--ca-cert*)
            printf '%s: ' "the store's Secret needs the key ca.crt, with the PEM certificate of the CA of the store or its proxy"
            ;;
        *PermanentRedirect* | *AuthorizationHeaderMalformed* | *IllegalLocationConstraint*) printf '%s: ' 'set s3.region to the region of the bucket' ;;
    esac
    printf '%s' "${text:-rclone gave no reason}"
}

# store_is_full: whether the last call failed for lack of space, on a volume or in a bucket with a quota.
store_is_full() {
    grep -Eqis 'no space left|disk quota exceeded|file too big for remaining|QuotaExceeded|StorageFull|InsufficientStorage|StatusCode: 507' "$SCRATCH_DIR/store-error.$$"
}

# store_is_missing: whether the last download failed because the file does not exist. Only some stores report that as an error.
store_is_missing() {
    [ "$STORE_ERROR" = 'the file does not exist' ] || text_contains 'directory not found' "$STORE_ERROR"
}

# store_may_delete: whether the scripts delete old files, rather than the bucket's lifecycle rules.
store_may_delete() {
    [ "${RETENTION:-job}" = job ]
}

# store_directory: prints this cluster's backup directory. Only a copy of the volumes has the same cluster ID; see writer.sh.
store_directory() {
    printf '%s/%s/%s' "${DESTINATION%/}" "$SET_NAME" "$(facts_get cluster)"
}

# store_put FILE NAME: uploads a file to this cluster's directory; never overwrites.
store_put() {
    store_rclone "$STORE_SECONDS" copyto --immutable --no-traverse "$1" "$(store_directory)/$2" && store_flush "$2"
}

# store_flush NAME: syncs the file to disk if the store is a volume. A bucket acknowledges only durable writes.
store_flush() {
    case $DESTINATION in
        /*)
            if ! file_flush "$(store_directory)/$1" 2>"$SCRATCH_DIR/store-error.$$"; then
                STORE_ERROR='the file could not be synced to disk'
                return 1
            fi
            ;;
    esac
}

# store_get NAME FILE: downloads a file from this cluster's directory.
store_get() {
    store_get_path "$SET_NAME/$(facts_get cluster)/$1" "$2"
}

# store_get_path PATH FILE: downloads a file from anywhere below DESTINATION.
store_get_path() {
    rm -f "$2"
    store_rclone "$STORE_SECONDS" copyto --ignore-times "${DESTINATION%/}/$1" "$2" || return 1
    if [ ! -e "$2" ]; then
        STORE_ERROR='the file does not exist'
        return 1
    fi
}

# store_list_by_name: prints the paths of the snapshots and manifests of the clusters with this cluster's name.
store_list_by_name() {
    store_rclone 300 lsf --recursive --files-only --include '/*/*.{db*,json}' "${DESTINATION%/}/$SET_NAME" >"$WORK_DIR/ours" || return 1
    sed "s/^/$SET_NAME\//" "$WORK_DIR/ours"
}

# store_list [OPTIONS...]: prints the files in this cluster's directory, one per line.
store_list() {
    store_rclone 120 lsf --files-only "$@" "$(store_directory)"
}

# store_delete NAME: deletes a file from this cluster's directory.
store_delete() {
    store_rclone 120 deletefile "$(store_directory)/$1"
}
