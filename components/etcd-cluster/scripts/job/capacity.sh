#!/bin/sh
# Checks that the live databases fit on the volumes of a storage migration. The pod template sets NEW_QUOTA_BYTES and
# NEW_VOLUME_BYTES.

# capacity_problem COUNT: prints why the database of an ordinal below COUNT is too large, or nothing. A joining member receives
# the whole file, unused pages included, and needs space for it twice, beside the WAL. Members that do not answer are skipped.
capacity_problem() {
    local i
    for i in $(pod_ordinals "$1"); do
        etcd_http_get "$(pod_metrics_url "$i")/metrics" | awk -v pod="$SET_NAME-$i" -v quota="$NEW_QUOTA_BYTES" -v volume="$NEW_VOLUME_BYTES" '
            $1 == "etcd_mvcc_db_total_size_in_bytes" {
                mi = 1048576
                if ($2 > 0.9 * quota) printf "the database of %s has %dMi, more than 90%% of the new quota of %dMi\n", pod, $2 / mi, quota / mi
                else if (2 * $2 + 192 * mi > volume) printf "the database of %s has %dMi, too much for a volume of %dMi\n", pod, $2 / mi, volume / mi
            }'
    done | sed -n 1p
}
