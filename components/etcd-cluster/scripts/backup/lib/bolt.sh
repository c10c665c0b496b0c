#!/bin/sh
# Reads a small bucket of a snapshot or a database that no etcd has open. The file is a bbolt database, whose format is the same in
# every etcd 3. Only the tree counts: freed pages still hold deleted users and old password hashes.
#
#   page            ID (8 bytes), flags (2), element count (2), overflow pages (4), and elements of 16 bytes
#   branch element  key position (4), key size (4), child page (8)
#   leaf element    flags (4), key position (4), key size (4), value size (4); the value follows the key
#   bucket          root page (8), sequence (8); if the root is 0, the bucket's only page follows inline

BOLT_SECONDS=120                          # the branches of a damaged file may lead to the same pages again and again
BOLT_MAX_DEPTH=8
BOLT_MAX_OVERFLOW=1024
BOLT_MAGIC=3977042669                     # 0xed0cdaed

# bolt_values FILE BUCKET [KEY]: prints each value, or that of KEY, as a line of decimal bytes. Fails if the tree is damaged.
bolt_values() {
    local file="$1" bucket="$2" key="${3:-}" since page_size meta=0
    since=$(clock_now)
    page_size=$(bolt_number "$file" 24 4) || return 1
    if [ "$(bolt_number "$file" 16 4)" != "$BOLT_MAGIC" ] || [ "$page_size" -lt 512 ] || [ "$page_size" -gt 65536 ]; then return 1; fi
    # Commits alternate between the two meta pages. Each has its root at byte 32, and its transaction at byte 64.
    if [ "$(bolt_number "$file" $((page_size + 64)) 8)" -gt "$(bolt_number "$file" 64 8)" ]; then meta=$page_size; fi
    bolt_visit "$(bolt_number "$file" $((meta + 32)) 8)" buckets 0
}

# bolt_number FILE OFFSET BYTES: prints the unsigned number at that place. Fails beyond the file's end.
bolt_number() {
    dd if="$1" bs=1 skip="$2" count="$3" 2>/dev/null | od -An -v -tu1 |
        awk -v size="$3" '{ for (i = NF; i > 0; i--) value = value * 256 + $i } END { if (NF != size) exit 1; printf "%.0f\n", value }'
}

# bolt_visit PAGE buckets|values DEPTH: prints the values below that page. It reads the variables of bolt_values. The shell follows the
# pages, because awk starts programs through /bin/sh, which the etcd image lacks.
bolt_visit() {
    local overflow kind rest found="$SCRATCH_DIR/bolt-$3"
    if [ "$3" -gt "$BOLT_MAX_DEPTH" ] || clock_elapsed "$since" "$BOLT_SECONDS"; then return 1; fi
    overflow=$(bolt_number "$file" $(($1 * page_size + 12)) 4) || return 1
    if [ "$overflow" -gt "$BOLT_MAX_OVERFLOW" ]; then return 1; fi
    dd if="$file" bs="$page_size" skip="$1" count=$((overflow + 1)) 2>/dev/null | od -An -v -tu1 |
        bolt_parse_page "$1" "$2" $(((overflow + 1) * page_size)) >"$found" || return 1
    while read -r kind rest; do
        if [ "$kind" = value ]; then echo "$rest"; else bolt_visit "$rest" "$kind" $(($3 + 1)) || return 1; fi
    done <"$found"
}

# bolt_parse_page ID buckets|values BYTES: reads a page as decimal bytes. Prints `value BYTE...` for each value that bolt_values wants,
# and `buckets ID` or `values ID` for each further page.
bolt_parse_page() {
    awk -v id="$1" -v holds="$2" -v expected="$3" -v bucket="$bucket" -v key="$key" '
        function number(at, size,    value) {
            for (value = 0; size-- > 0; ) value = value * 256 + page[at + size]
            return value
        }
        function text(from, to, format,    result) {
            while (from < to) result = result sprintf(format, page[from++] + 0)
            return result
        }
        function walk(start, kind,    flags, at) {
            flags = number(start + 8, 2)
            if (flags != BRANCH && flags != LEAF) exit 1
            for (at = start + 16; at <= start + 16 * number(start + 10, 2); at += 16) {
                if (flags == BRANCH) printf "%s %.0f\n", kind, number(at + 8, 8)
                else element(at, kind)
            }
        }
        function element(at, kind,    from, value, end, name) {
            from = at + number(at + 4, 4)
            value = from + number(at + 8, 4)
            end = value + number(at + 12, 4)
            if (end > count) exit 1
            name = text(from, value, "%c")
            if (kind == "values") {
                if (key == "" || name == key) print "value" text(value, end, " %d")
            } else if (name == bucket) {
                if (number(value, 8)) printf "values %.0f\n", number(value, 8)
                else walk(value + 16, "values")
            }
        }
        BEGIN { BRANCH = 1; LEAF = 2 }
        { for (i = 1; i <= NF; i++) page[count++] = $i }
        END {
            if (count != expected || number(0, 8) != id) exit 1
            walk(0, holds)
        }'
}

# bolt_minor_version FILE: prints the minor version of the cluster that wrote the file, such as 3.6, or nothing if it is unknown.
bolt_minor_version() {
    bolt_values "$1" cluster clusterVersion | awk '{ for (i = 1; i <= NF; i++) printf "%c", $i + 0 }' | grep -Eo '^[0-9]+[.][0-9]+' || true
}
