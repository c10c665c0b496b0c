#!/bin/sh
# The settings that fit a source that is too large.

MEBIBYTE=1048576

# fit_advice BYTES: prints what to set. A quarter more leaves room for writes, and the volume holds two copies and the WAL, as in
# settings/formats/database-quota.ts.
fit_advice() {
    local quota
    quota=$(($1 * 5 / 4 / MEBIBYTE + 1))
    printf 'Set quotaBackendBytes to %sMi and storageSize to at least %sMi, run pulumi up, and restore again' "$quota" $((2 * quota + 512))
}
