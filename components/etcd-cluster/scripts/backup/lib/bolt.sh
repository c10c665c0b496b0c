#!/bin/sh
# Reads a small bucket of a snapshot or a database that no etcd has open. The file is a bbolt database, whose format is the same in
# every etcd 3. Only the tree counts: freed pages still hold deleted users and old password hashes.
#
#   page            ID (8 bytes), flags (2), element count (2), overflow pages (4), and elements of 16 bytes
#   branch element  key position (4), key size (4), child page (8)
#   leaf element    flags (4), key position (4), key size (4), value size (4); the value follows the key
#   bucket          root page (8), sequence (8); if the root is 0, the bucket's only page follows inline

BOLT_SECONDS=120                          # the branches of a damaged file may lead to the same pages again and again

# bolt_values FILE BUCKET [KEY]: prints each value, or that of KEY, as a line of decimal bytes. Fails if the tree is damaged.
bolt_values() {
    # shellcheck disable=SC2016 # an awk program
    timeout "$BOLT_SECONDS" env FILE="$1" awk -v bucket="$2" -v key="${3:-}" '
        function load(id, count, page,    command, size, i) {
            command = sprintf("dd if=\"$FILE\" bs=%d skip=%d count=%d 2>/dev/null | od -An -v -tu1", pageSize, id, count)
            size = 0
            while ((command | getline) > 0) for (i = 1; i <= NF; i++) page[size++] = $i
            close(command)
            if (size < count * pageSize) exit 1
        }
        function number(page, at, size,    value) {
            for (value = 0; size-- > 0; ) value = value * 256 + page[at + size]
            return value
        }
        function text(page, from, to, format,    result) {
            while (from < to) result = result sprintf(format, page[from++] + 0)
            return result
        }
        function visit(id, inBucket, depth,    page, overflow) {
            load(id, 1, page)
            overflow = number(page, 12, 4)
            if (number(page, 0, 8) != id || overflow > MAX_OVERFLOW || depth > MAX_DEPTH) exit 1
            if (overflow) load(id, 1 + overflow, page)
            walk(page, 0, inBucket, depth + 1)
        }
        function walk(page, start, inBucket, depth,    flags, at) {
            flags = number(page, start + 8, 2)
            if (flags != BRANCH && flags != LEAF) exit 1
            for (at = start + 16; at <= start + 16 * number(page, start + 10, 2); at += 16) {
                if (flags == BRANCH) visit(number(page, at + 8, 8), inBucket, depth)
                else element(page, at, inBucket, depth)
            }
        }
        function element(page, at, inBucket, depth,    from, value, end, name) {
            from = at + number(page, at + 4, 4)
            value = from + number(page, at + 8, 4)
            end = value + number(page, at + 12, 4)
            if (!((end - 1) in page)) exit 1
            name = text(page, from, value, "%c")
            if (inBucket) {
                if (key == "" || name == key) print text(page, value, end, " %d")
            } else if (name == bucket) {
                if (number(page, value, 8)) visit(number(page, value, 8), 1, depth)
                else walk(page, value + 16, 1, depth)
            }
        }
        BEGIN {
            BRANCH = 1; LEAF = 2; MAX_DEPTH = 8; MAX_OVERFLOW = 1024
            MAGIC_AT = 16; PAGE_SIZE_AT = 24; ROOT_AT = 32; TRANSACTION_AT = 64
            pageSize = 512
            load(0, 1, first)
            pageSize = number(first, PAGE_SIZE_AT, 4)
            if (text(first, MAGIC_AT, MAGIC_AT + 4, "%02x") != "edda0ced" || pageSize < 512 || pageSize > 65536) exit 1
            # Commits alternate between the two meta pages.
            load(1, 1, second)
            if (number(second, TRANSACTION_AT, 8) > number(first, TRANSACTION_AT, 8)) visit(number(second, ROOT_AT, 8), 0, 0)
            else visit(number(first, ROOT_AT, 8), 0, 0)
        }'
}

# bolt_minor_version FILE: prints the minor version of the cluster that wrote the file, such as 3.6, or nothing if it is unknown.
bolt_minor_version() {
    bolt_values "$1" cluster clusterVersion | awk '{ for (i = 1; i <= NF; i++) printf "%c", $i + 0 }' | grep -Eo '^[0-9]+[.][0-9]+' || true
}
