#!/bin/sh
# Decides which backups to delete, from file names alone.
#
# It keeps the newest KEEP_LAST backups, and the newest one in each of the last KEEP_HOURLY hours, KEEP_DAILY days and KEEP_WEEKLY
# weeks (UTC) that have a backup. It always keeps the current backup, the one with the latest time and the one with the highest
# revision, so the newest survives a wrong clock. If the listing lacks the current backup, it is unreliable and nothing is
# deleted.

# awk functions that convert a name's timestamp to days or seconds.
TIME_FUNCTIONS='
        function days(stamp,   y, m, d) {
            y = substr(stamp, 1, 4) + 0; m = substr(stamp, 5, 2) + 0; d = substr(stamp, 7, 2) + 0
            if (m <= 2) { y--; m += 12 }
            return 365 * y + int(y / 4) - int(y / 100) + int(y / 400) + int((153 * (m - 3) + 2) / 5) + d
        }
        function seconds(stamp) {
            return days(stamp) * 86400 + substr(stamp, 10, 2) * 3600 + substr(stamp, 12, 2) * 60 + substr(stamp, 14, 2)
        }
'

# retention_abandoned NAME: reads file names and prints the snapshots that have no manifest and are over three hours older than
# NAME. The steps of a backup time out sooner, so they will never be verified.
retention_abandoned() {
    names_of_backups | awk -v now="$1" "$TIME_FUNCTIONS"'
        { name = $0; sub(/[.].*$/, "", name); has[$0] = 1 }
        !/json$/ && seconds(name) + 10800 < seconds(now) { old[name] = $0 }
        END { for (name in old) if (!((name ".json") in has)) print old[name] }'
}

# retention_expired NAME: reads file names and prints those to delete. NAME is the current backup, without an extension. A
# manifest precedes its snapshot, so an interruption leaves no manifest without one. Files not named like backups are ignored.
retention_expired() {
    names_of_backups | sort -r | awk -v current="$1" -v last="$KEEP_LAST" -v hourly="$KEEP_HOURLY" -v daily="$KEEP_DAILY" -v weekly="$KEEP_WEEKLY" "$TIME_FUNCTIONS"'
        function is_first(kind, span, limit) {
            if ((kind, span) in seen) return 0
            seen[kind, span] = 1
            return ++spans[kind] <= limit
        }
        function revision(stem,   part) { split(stem, part, "-"); return part[2] + 0 }
        {
            stem = $0; sub(/[.].*$/, "", stem)
            if (!(stem in listed)) { listed[stem] = 1; stems[++n] = stem }
            if (/json$/) manifest[stem] = $0; else snapshot[stem] = $0
        }
        END {
            for (i = 1; i <= n; i++) {
                stem = stems[i]
                verified[stem] = (stem in snapshot) && (stem in manifest)
                if (verified[stem] && (highest == "" || revision(stem) > revision(highest))) highest = stem
            }
            if (!verified[current]) exit
            for (i = 1; i <= n; i++) {
                stem = stems[i]
                if (!verified[stem]) continue
                keep = ++rank <= last || rank == 1
                if (is_first("hour", substr(stem, 1, 11), hourly)) keep = 1
                if (is_first("day", substr(stem, 1, 8), daily)) keep = 1
                if (is_first("week", int((days(stem) + 1) / 7), weekly)) keep = 1
                if (!keep && stem != current && stem != highest) print manifest[stem] "\n" snapshot[stem]
            }
        }'
}
