#!/bin/sh
# shellcheck disable=SC2034 # other modules read these globals
# The store: a folder of a volume, or a bucket. rclone is its client, configured by the environment alone, so that no key of the store is in
# a file, an argument or a log.
#
# Sets: STORE_ERROR

: "${DESTINATION:?}"                      # where the folders of clusters are: store:BUCKET/PREFIX, or a path
STORE_SECONDS=${STORE_SECONDS:-1200}      # longest transfer of one file
STORE_SECRET=$SECRETS_DIR/store           # its keys, a file each; ca.crt where its certificate needs it
STORE_ERROR=''                            # why the last call failed

# store_open: gives rclone what it needs. Of the remote called "store" the pod template has set all that is no secret.
store_open() {
    export RCLONE_ASK_PASSWORD=false RCLONE_LOG_LEVEL=ERROR
    export RCLONE_RETRIES="${STORE_RETRIES:-3}" RCLONE_LOW_LEVEL_RETRIES="${STORE_RETRIES:-3}" RCLONE_CONTIMEOUT="${STORE_PAUSE:-60}s" RCLONE_TIMEOUT="${STORE_PAUSE:-60}s"
    # A file that is not complete has its last name all the same: without a manifest it counts for nothing, and is deleted one day.
    export RCLONE_INPLACE=true
    if [ ! -d "$STORE_SECRET" ]; then return 0; fi
    if [ "$RCLONE_CONFIG_STORE_TYPE" = azureblob ]; then store_load_azure_keys; else store_load_s3_keys; fi
    if [ -e "$STORE_SECRET/ca.crt" ]; then export RCLONE_CA_CERT="$STORE_SECRET/ca.crt"; fi
}

# store_load_s3_keys: access-key-id and secret-access-key, and session-token where there is one.
store_load_s3_keys() {
    RCLONE_CONFIG_STORE_ACCESS_KEY_ID=$(cat "$STORE_SECRET/access-key-id") || step_fail store "the Secret of the store has no access-key-id"
    RCLONE_CONFIG_STORE_SECRET_ACCESS_KEY=$(cat "$STORE_SECRET/secret-access-key") || step_fail store "the Secret of the store has no secret-access-key"
    export RCLONE_CONFIG_STORE_ACCESS_KEY_ID RCLONE_CONFIG_STORE_SECRET_ACCESS_KEY
    if [ -e "$STORE_SECRET/session-token" ]; then
        RCLONE_CONFIG_STORE_SESSION_TOKEN=$(cat "$STORE_SECRET/session-token")
        export RCLONE_CONFIG_STORE_SESSION_TOKEN
    fi
}

# store_load_azure_keys: account-key, or sas-url, which opens one container and not all of the account.
store_load_azure_keys() {
    if [ -e "$STORE_SECRET/sas-url" ]; then
        RCLONE_CONFIG_STORE_SAS_URL=$(cat "$STORE_SECRET/sas-url")
        # rclone would print what it cannot read.
        case $RCLONE_CONFIG_STORE_SAS_URL in
            *[[:cntrl:][:space:]]*) step_fail store 'sas-url in the Secret of the store has a space or a line break in it' ;;
            https://*[?]?* | http://*[?]?*) ;;
            *) step_fail store 'sas-url in the Secret of the store is no URL with a token: https://ACCOUNT.blob.core.windows.net/CONTAINER?TOKEN' ;;
        esac
        export RCLONE_CONFIG_STORE_SAS_URL
    else
        RCLONE_CONFIG_STORE_KEY=$(cat "$STORE_SECRET/account-key") || step_fail store "the Secret of the store has neither sas-url nor account-key"
        export RCLONE_CONFIG_STORE_KEY
    fi
}

# store_rclone SECONDS ARGS...: rclone, bounded; fails with STORE_ERROR.
store_rclone() {
    local limit="$1" code=0
    shift
    step_run_bounded "$limit" rclone --config '' "$@" 2>"$STATE_DIR/store-error.$$" || code=$?
    case $code in
        0) return 0 ;;
        124 | 137 | 143) STORE_ERROR="it was not done within $limit s" ;;
        *) STORE_ERROR=$(store_error) ;;
    esac
    return 1
}

# store_error: the last thing that rclone complained of, without its clock, and without the signature of a URL. A long one says what was done
# first, and why it failed last.
store_error() {
    local text
    text=$(sed 's/^[0-9/]* [0-9:]* //; s/sig=[^& "]*/sig=.../g' "$STATE_DIR/store-error.$$" | grep -v '^$' | tail -n 1 |
        awk '{ if (length($0) > 400) $0 = substr($0, 1, 150) " ... " substr($0, length($0) - 244); print }') || true
    printf '%s' "${text:-it was not said why}"
}

# store_directory: where this cluster's backups are, and those of no other: a cluster ID is never used twice.
store_directory() {
    printf '%s/%s/%s' "${DESTINATION%/}" "$SET_NAME" "$(facts_get cluster)"
}

# store_put FILE NAME: sends a file; one that is there already is never written over.
store_put() {
    store_rclone "$STORE_SECONDS" copyto --immutable --no-traverse "$1" "$(store_directory)/$2" && store_flush "$2"
}

# store_flush NAME: on a volume it is on the disk when this returns; a bucket says by itself when it is.
store_flush() {
    case $DESTINATION in
        /*)
            if ! file_flush "$(store_directory)/$1"; then
                STORE_ERROR='the volume did not take it to its disk'
                return 1
            fi
            ;;
    esac
}

# store_get NAME FILE: reads a file of that folder back, as the store has it now.
store_get() {
    store_get_path "$SET_NAME/$(facts_get cluster)/$1" "$2"
}

# store_get_path PATH FILE: the same of a file anywhere below the destination.
store_get_path() {
    rm -f "$2"
    store_rclone "$STORE_SECONDS" copyto --ignore-times "${DESTINATION%/}/$1" "$2" || return 1
    if [ ! -e "$2" ]; then
        STORE_ERROR='it is not there'
        return 1
    fi
}

# store_list_all: prints the paths of all files below the destination that lie where backups do, of whatever cluster.
store_list_all() {
    store_rclone 300 lsf --recursive --files-only --include '/*/*/*.{db,json}' "${DESTINATION%/}/"
}

# store_list_by_name: the same of clusters with the name of this one. Beside them a volume may have folders that nobody can read.
store_list_by_name() {
    store_rclone 300 lsf --recursive --files-only --include '/*/*.{db,json}' "${DESTINATION%/}/$SET_NAME" >"$WORK_DIR/ours" || return 1
    sed "s/^/$SET_NAME\//" "$WORK_DIR/ours"
}

# store_list [OPTIONS...]: prints what lies in the folder of this cluster, one a line. Folders in it are nobody's.
store_list() {
    store_rclone 120 lsf --files-only "$@" "$(store_directory)"
}

# store_delete NAME: deletes one file of that folder.
store_delete() {
    store_rclone 120 deletefile "$(store_directory)/$1"
}
