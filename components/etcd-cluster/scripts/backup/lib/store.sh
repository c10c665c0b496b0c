#!/bin/sh
# shellcheck disable=SC2034 # what is set here is read by the scripts that source this file
# The store: a folder of a volume, or a bucket. rclone is its client, configured by the environment alone, so that no key of the store is in
# a file, an argument or a log. Sourced, never run.

: "${DESTINATION:?}"                      # where the folders of clusters are: store:BUCKET/PREFIX, or a path
STORE_SECONDS=${STORE_SECONDS:-1200}      # longest transfer of one file
STORE_SECRET=$SECRETS_DIR/store           # its keys, a file each; ca.crt where its certificate needs it
STORE_ERROR=''                            # why the last call failed

# open_store: gives rclone what it needs. Of the remote called "store" the pod template has set all that is no secret.
open_store() {
    export RCLONE_ASK_PASSWORD=false RCLONE_LOG_LEVEL=ERROR
    export RCLONE_RETRIES="${STORE_RETRIES:-3}" RCLONE_LOW_LEVEL_RETRIES="${STORE_RETRIES:-3}" RCLONE_CONTIMEOUT="${STORE_PAUSE:-60}s" RCLONE_TIMEOUT="${STORE_PAUSE:-60}s"
    # A file that is not complete has its last name all the same: without a manifest it counts for nothing, and is deleted one day.
    export RCLONE_INPLACE=true
    if [ ! -d "$STORE_SECRET" ]; then return 0; fi
    if [ "$RCLONE_CONFIG_STORE_TYPE" = azureblob ]; then azure_keys; else s3_keys; fi
    if [ -e "$STORE_SECRET/ca.crt" ]; then export RCLONE_CA_CERT="$STORE_SECRET/ca.crt"; fi
}

# s3_keys: access-key-id and secret-access-key, and session-token where there is one.
s3_keys() {
    RCLONE_CONFIG_STORE_ACCESS_KEY_ID=$(cat "$STORE_SECRET/access-key-id") || fail store "the Secret of the store has no access-key-id"
    RCLONE_CONFIG_STORE_SECRET_ACCESS_KEY=$(cat "$STORE_SECRET/secret-access-key") || fail store "the Secret of the store has no secret-access-key"
    export RCLONE_CONFIG_STORE_ACCESS_KEY_ID RCLONE_CONFIG_STORE_SECRET_ACCESS_KEY
    if [ -e "$STORE_SECRET/session-token" ]; then
        RCLONE_CONFIG_STORE_SESSION_TOKEN=$(cat "$STORE_SECRET/session-token")
        export RCLONE_CONFIG_STORE_SESSION_TOKEN
    fi
}

# azure_keys: account-key, or sas-url, which opens one container and not all of the account.
azure_keys() {
    if [ -e "$STORE_SECRET/sas-url" ]; then
        RCLONE_CONFIG_STORE_SAS_URL=$(cat "$STORE_SECRET/sas-url")
        # rclone would print what it cannot read.
        case $RCLONE_CONFIG_STORE_SAS_URL in
            *[[:cntrl:][:space:]]*) fail store 'sas-url in the Secret of the store has a space or a line break in it' ;;
            https://*[?]?* | http://*[?]?*) ;;
            *) fail store 'sas-url in the Secret of the store is no URL with a token: https://ACCOUNT.blob.core.windows.net/CONTAINER?TOKEN' ;;
        esac
        export RCLONE_CONFIG_STORE_SAS_URL
    else
        RCLONE_CONFIG_STORE_KEY=$(cat "$STORE_SECRET/account-key") || fail store "the Secret of the store has neither sas-url nor account-key"
        export RCLONE_CONFIG_STORE_KEY
    fi
}

# store SECONDS ARGS...: rclone, bounded; fails with STORE_ERROR.
store() {
    local limit="$1" code=0
    shift
    bounded "$limit" rclone --config '' "$@" 2>"$STATE_DIR/store-error.$$" || code=$?
    case $code in
        0) return 0 ;;
        124 | 137 | 143) STORE_ERROR="it was not done within $limit s" ;;
        *) STORE_ERROR=$(store_complaint) ;;
    esac
    return 1
}

# store_complaint: the last thing that rclone complained of, without its clock, and without the signature of a URL. A long one says what was done
# first, and why it failed last.
store_complaint() {
    local text
    text=$(sed 's/^[0-9/]* [0-9:]* //; s/sig=[^& "]*/sig=.../g' "$STATE_DIR/store-error.$$" | grep -v '^$' | tail -n 1 |
        awk '{ if (length($0) > 400) $0 = substr($0, 1, 150) " ... " substr($0, length($0) - 244); print }') || true
    printf '%s' "${text:-it was not said why}"
}

# folder: where this cluster's backups are, and those of no other: a cluster ID is never used twice.
folder() {
    printf '%s/%s/%s' "${DESTINATION%/}" "$SET_NAME" "$(fact cluster)"
}

# put FILE NAME: sends a file; one that is there already is never written over.
put() {
    store "$STORE_SECONDS" copyto --immutable --no-traverse "$1" "$(folder)/$2" && settle "$2"
}

# settle NAME: on a volume it is on the disk when this returns; a bucket says by itself when it is.
settle() {
    case $DESTINATION in
        /*)
            if ! flush "$(folder)/$1"; then
                STORE_ERROR='the volume did not take it to its disk'
                return 1
            fi
            ;;
    esac
}

# get NAME FILE: reads a file of that folder back, as the store has it now.
get() {
    bring "$SET_NAME/$(fact cluster)/$1" "$2"
}

# bring PATH FILE: the same of a file anywhere below the destination.
bring() {
    rm -f "$2"
    store "$STORE_SECONDS" copyto --ignore-times "${DESTINATION%/}/$1" "$2" || return 1
    if [ ! -e "$2" ]; then
        STORE_ERROR='it is not there'
        return 1
    fi
}

# everything: prints the paths of all files below the destination that lie where backups do, of whatever cluster.
everything() {
    store 300 lsf --recursive --files-only --include '/*/*/*.{db,json}' "${DESTINATION%/}/"
}

# ours: the same of clusters with the name of this one. Beside them a volume may have folders that nobody can read.
ours() {
    store 300 lsf --recursive --files-only --include '/*/*.{db,json}' "${DESTINATION%/}/$SET_NAME" >"$WORK_DIR/ours" || return 1
    sed "s/^/$SET_NAME\//" "$WORK_DIR/ours"
}

# names [OPTIONS...]: prints what lies in the folder of this cluster, one a line. Folders in it are nobody's.
names() {
    store 120 lsf --files-only "$@" "$(folder)"
}

# drop NAME: deletes one file of that folder.
drop() {
    store 120 deletefile "$(folder)/$1"
}
