#!/bin/sh
# The names of backups. A backup is TIME-REVISION-UID.db, with the further extensions of archive.sh, and the manifest
# TIME-REVISION-UID.json. The archiver's bases have a UID that starts with zeros.

# names_of_backups: reads file names or paths, and prints those of snapshots and manifests.
names_of_backups() {
    awk '/(^|\/)[0-9]{8}T[0-9]{6}Z-[0-9]+-[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}[.](json|db([.]gz)?([.]enc)?)$/'
}

# names_with_bases all|none: filters file names or paths. It keeps every ordinary backup, and of the archiver's bases all or none.
names_with_bases() {
    awk -v which="$1" 'which == "all" || !/Z-[0-9]+-00000000-/'
}
