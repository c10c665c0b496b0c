#!/bin/sh
# Converts a snapshot to the file that is stored, and back. The extension says what was applied: .db, then .gz for gzip, then .enc
# for rclone's crypt format. Each stage deletes its input, so the work directory holds at most two copies.

KEY_DIR=$SECRETS_DIR/backup-key           # the Secret ENCRYPTED_WITH: `key`, and previous keys under any other name
ARCHIVE_SECONDS=${ARCHIVE_SECONDS:-1200}  # timeout for one stage

# archive_key FILE: prints the key in FILE. Line breaks are not part of it.
archive_key() {
    tr -d '\r\n' <"$1"
}

# archive_fingerprint FILE: prints the value by which a manifest names that key.
archive_fingerprint() {
    archive_key "$1" | sha256sum | cut -c 1-16
}

# archive_check_key: fails the step if encryption is on without a usable key. A short key could be guessed from its fingerprint.
archive_check_key() {
    if [ -z "${ENCRYPTED_WITH:-}" ]; then return 0; fi
    if [ ! -s "$KEY_DIR/key" ]; then
        step_fail key "Secret $ENCRYPTED_WITH does not exist in namespace $POD_NAMESPACE, or it has no entry named key. See docs/backups.md, 'Encryption'"
    fi
    if [ "$(archive_key "$KEY_DIR/key" | wc -c)" -lt 32 ] || [ "$(archive_key "$KEY_DIR/key" | tr -d ' -~' | wc -c)" -gt 0 ]; then
        step_fail key "the key in Secret $ENCRYPTED_WITH must be ASCII text of at least 32 characters, such as the output of openssl rand -base64 32"
    fi
}

# archive_select_key FINGERPRINT: makes the key with that fingerprint the one that decrypts, or fails the step.
archive_select_key() {
    local file known=''
    if [ -z "${ENCRYPTED_WITH:-}" ]; then
        step_fail key "the backup is encrypted with the key of fingerprint $1. Put that key into a Secret and set backup.encryptionKeySecret. See docs/backups.md, 'Encryption'"
    fi
    for file in "$KEY_DIR"/*; do
        if [ ! -f "$file" ]; then continue; fi
        if [ "$(archive_fingerprint "$file")" = "$1" ]; then
            archive_use_key "$file"
            return
        fi
        known="$known, ${file##*/} ($(archive_fingerprint "$file"))"
    done
    known=${known#, }
    step_fail key "the backup is encrypted with the key of fingerprint $1, but Secret $ENCRYPTED_WITH has ${known:-no entries}. Add that key to the Secret under any name"
}

# archive_use_key FILE: configures the rclone remote "sealed", which shows the .enc files of the work directory decrypted.
archive_use_key() {
    RCLONE_CONFIG_SEALED_PASSWORD=$(archive_key "$1" | rclone --config '' obscure -) || step_fail key 'rclone cannot read the key'
    export RCLONE_CONFIG_SEALED_PASSWORD RCLONE_CONFIG_SEALED_TYPE=crypt RCLONE_CONFIG_SEALED_REMOTE="$WORK_DIR"
    export RCLONE_CONFIG_SEALED_FILENAME_ENCRYPTION=off RCLONE_CONFIG_SEALED_SUFFIX=.enc
}

# archive_pack: replaces SNAPSHOT with the file to store, and records its `extension` and the `fingerprint` of its key.
archive_pack() {
    local extension=''
    if [ "${COMPRESSION:-none}" = gzip ] && archive_is_worth_compressing; then archive_compress; fi
    if [ -e "$SNAPSHOT.gz" ]; then extension=.gz; fi
    if [ -n "${ENCRYPTED_WITH:-}" ]; then
        archive_use_key "$KEY_DIR/key"
        archive_run room 'cannot encrypt the snapshot' rclone --config '' copyto "$SNAPSHOT$extension" "sealed:${SNAPSHOT##*/}$extension"
        rm "$SNAPSHOT$extension"
        extension=$extension.enc
        facts_set fingerprint "$(archive_fingerprint "$KEY_DIR/key")"
    fi
    facts_set extension "$extension"
}

# archive_compress: replaces SNAPSHOT with SNAPSHOT.gz, unless rclone finds that its start does not shrink. rclone's backend for this is
# experimental, but several times as fast as busybox, and each backup is unpacked by busybox before it counts.
archive_compress() {
    local file directory="$WORK_DIR/compressed"
    archive_run room 'cannot compress the snapshot' rclone --config '' --compress-remote="$directory" --compress-mode=gzip --compress-level=1 \
        copyto "$SNAPSHOT" :compress:snapshot
    for file in "$directory"/*.gz; do
        if [ -e "$file" ]; then mv "$file" "$SNAPSHOT.gz" && rm "$SNAPSHOT"; fi
    done
    rm -r "$directory"
}

# archive_is_worth_compressing: whether SNAPSHOT is small, or four samples of 1 MiB shrink by a fifth. On values that are already
# compressed or encrypted, gzip gains nothing and slows down each restore.
archive_is_worth_compressing() {
    local mebibytes part packed
    mebibytes=$(($(stat -c %s "$SNAPSHOT") / 1048576))
    if [ "$mebibytes" -lt 64 ]; then return 0; fi
    packed=$(for part in 1 3 5 7; do dd if="$SNAPSHOT" bs=1M skip=$((mebibytes * part / 8)) count=1 2>/dev/null; done | gzip -1 | wc -c)
    [ "$packed" -lt $((4 * 1048576 * 4 / 5)) ]
}

# archive_unpack NAME EXTENSION: replaces the download of NAME, which is SNAPSHOT plus EXTENSION, with SNAPSHOT.
archive_unpack() {
    local file="$SNAPSHOT${2%.enc}"
    if [ "$file" != "$SNAPSHOT$2" ]; then
        archive_run read-back "$1 is damaged: it cannot be decrypted" rclone --config '' --retries 1 copyto "sealed:${file##*/}" "$file"
        rm "$file.enc"
    fi
    if [ "$file" != "$SNAPSHOT" ]; then archive_run read-back "$1 is damaged: it cannot be decompressed" gunzip "$file"; fi
}

# archive_sha256: prints the SHA-256 of its input. rclone is faster than busybox.
archive_sha256() {
    rclone --config '' hashsum sha256 | cut -c 1-64
}

# archive_run CAUSE TEXT COMMAND...: runs one stage, or fails the step with the command's last error.
archive_run() {
    local cause="$1" text="$2" error
    shift 2
    if step_run_bounded "$ARCHIVE_SECONDS" "$@" 2>"$SCRATCH_DIR/store-error.$$"; then return 0; fi
    error=$(tail -n 1 "$SCRATCH_DIR/store-error.$$" | cut -c 1-300)
    case $error in
        *'No space left'* | *'no space left'*) cause=room text="the node's disk is full" ;;
    esac
    step_fail "$cause" "$text (${error:-timed out}). Other backups are unchanged"
}
