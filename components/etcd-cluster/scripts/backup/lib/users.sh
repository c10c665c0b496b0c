#!/bin/sh
# Users and roles as files of these records. A name is a JSON string without spaces, and keys and hashes are base64 in quotes.
#
#   role ROLE
#   grant ROLE READ|WRITE|READWRITE KEY END
#   user USER password|certificate
#   hash USER HASH                  from a database
#   password USER PASSWORD          from the list of clients
#   member USER ROLE
#
# As in rollout/clients.sh, the role client:NAME marks user NAME as a client of some stack.

# users_read_database FILE: prints the records of a snapshot or a database. etcd's API returns no hashes.
users_read_database() {
    bolt_values "$1" authRoles >"$SCRATCH_DIR/stored-roles" && bolt_values "$1" authUsers >"$SCRATCH_DIR/stored-users" || return 1
    users_decode role <"$SCRATCH_DIR/stored-roles" && users_decode user <"$SCRATCH_DIR/stored-users"
}

# users_decode user|role: converts the values of that bucket, which are messages of etcd's auth.proto, to records.
users_decode() {
    awk -v kind="$1" '
        function varint(    value, scale) {
            for (scale = 1; $at >= 128; scale *= 128) value += ($(at++) - 128) * scale
            return value + $(at++) * scale
        }
        # Reads the field at `at`. Sets `field`, and either `value` or the range from `from` to `at`.
        function next_field(    tag) {
            tag = varint()
            field = int(tag / 8)
            value = varint()
            from = at
            if (tag % 8 == 2) at += value
        }
        # Escapes the same characters as etcdctl does, and the space.
        function name(    i, byte, text) {
            for (i = from; i < at; i++) {
                byte = $i + 0
                text = text sprintf(byte <= 32 || index("\"\\<>&", sprintf("%c", byte)) ? "\\u%04x" : "%c", byte)
            }
            return "\"" text "\""
        }
        function base64(    i, j, group, text) {
            for (i = from; i < at; i += 3) {
                for (j = group = 0; j < 3; j++) group = group * 256 + (i + j < at ? $(i + j) : 0)
                for (j = 0; j < 4; j++) {
                    text = text (i + j > at ? "=" : substr(DIGITS, int(group / (64 * 64 * 64)) % 64 + 1, 1))
                    group *= 64
                }
            }
            return "\"" text "\""
        }
        function print_grant(owner,    last, type, key, end) {
            last = at
            type = "READ"
            key = end = "\"\""
            for (at = from; at < last; ) {
                next_field()
                if (field == 1 && value) type = value == 1 ? "WRITE" : "READWRITE"
                if (field == 2) key = base64()
                if (field == 3) end = base64()
            }
            print "grant", owner, type, key, end
        }
        function print_role(    owner) {
            for (at = 1; at <= NF; ) {
                next_field()
                if (field == 1) print "role", owner = name()
                if (field == 2) print_grant(owner)
            }
        }
        function print_user(    owner, hash, login, roles) {
            hash = "\"\""
            login = "password"
            for (at = 1; at <= NF; ) {
                next_field()
                if (field == 1) owner = name()
                if (field == 2) hash = base64()
                if (field == 3) roles = roles "\nmember " owner " " name()
                if (field == 4 && value && $(from + 1) == 1) login = "certificate"
            }
            print "user " owner " " login (login == "password" ? "\nhash " owner " " hash : "") roles
        }
        BEGIN { DIGITS = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/" }
        { if (kind == "role") print_role(); else print_user() }'
}

# users_parse_names user|role: converts the JSON of `etcdctl user list` or `role list` to records that have only the name.
users_parse_names() {
    sed -e 's/\\\\/\\u005c/g; s/\\"/\\u0022/g; s/ /\\u0020/g' \
        -e 's/\\b/\\u0008/g; s/\\t/\\u0009/g; s/\\n/\\u000a/g; s/\\f/\\u000c/g; s/\\r/\\u000d/g' |
        awk -F '"' -v kind="$1" '{
            for (i = 2; i < NF; i += 2) {
                if (isInList) print kind, "\"" $i "\""
                if ($(i + 1) == ":[") isInList = 1
            }
        }'
}

# users_read_clients: prints the records of this stack's clients. rollout/clients.sh describes the list.
users_read_clients() {
    if [ ! -e "$SECRETS_DIR/clients/list" ]; then return 0; fi
    awk '
        function quote(text) { return "\"" text "\"" }
        { user = quote($2); role = quote("client:" $2) }
        $1 == "user" {
            print "role", role
            print "user", user, $3 == "-" ? "certificate" : "password"
            if ($3 != "-") print "password", user, quote($3)
            print "member", user, role
        }
        $1 == "admin" { print "member", user, quote("root") }
        $1 == "grant" { print "grant", role, toupper($3), quote($4), quote($5 == "-" ? "" : $5) }' "$SECRETS_DIR/clients/list"
}

# users_added_by_hand FILE CLIENTS source|cluster: prints the records of FILE that belong neither to root nor to the clients of any
# stack. CLIENTS has this stack's. They keep a role that someone added in the cluster, as they do in a rollout.
users_added_by_hand() {
    awk -v from="$3" '
        function is_managed(role) { return role == "\"root\"" || role ~ /^"client:/ }
        pass == "clients" { ours[$1, $2] = 1; next }
        pass == "roles" { if ($1 == "role" && $2 ~ /^"client:/) clients["\"" substr($2, 9)] = 1; next }
        $1 == "role" || $1 == "grant" { if (!is_managed($2)) print; next }
        ("user", $2) in ours { if ($1 == "member" && from == "cluster" && !is_managed($3)) print; next }
        $2 == "\"root\"" || $2 in clients { next }
        $1 != "member" || $3 !~ /^"client:/ || ("role", $3) in ours' pass=clients "$2" pass=roles "$1" pass=all "$1"
}

# users_requests CURRENT DESIRED: prints the gateway requests that turn CURRENT into DESIRED, apart from the user and the role root.
# etcd hashes the password of a new user even if it is empty, so only a change of the password can set a hash.
users_requests() {
    awk '
        function request(step, method, fields) { steps[step] = steps[step] "auth/" method " {" fields "}\n" }
        function remove() {
            if ($1 == "user") {
                request(2, "user/delete", "\"name\":" $2)
                goneUsers[$2] = 1
            } else if ($1 == "member") {
                request(1, "user/revoke", "\"name\":" $2 ",\"role\":" $3)
            } else if ($1 != "hash" && !($2 in goneRoles)) {
                request(2, "role/delete", "\"role\":" $2)
                goneRoles[$2] = 1
            }
        }
        function survives() {
            if ($1 == "role" || $1 == "grant") return $0 in current && !($2 in goneRoles)
            return $0 in current && !($2 in goneUsers) && !($1 == "member" && $3 in goneRoles)
        }
        function add(    login) {
            if ($1 == "role") request(3, "role/add", "\"name\":" $2)
            if ($1 == "grant") request(4, "role/grant", "\"name\":" $2 ",\"perm\":{\"permType\":\"" $3 "\",\"key\":" $4 ",\"range_end\":" $5 "}")
            if ($1 == "user") {
                login = $2 in passwords ? "\"password\":" passwords[$2] : "\"options\":{\"no_password\":" ($3 == "certificate" ? "true" : "false") "}"
                request(3, "user/add", "\"name\":" $2 "," login)
                added[$2] = 1
            }
            if ($1 == "password" && !($2 in added)) request(4, "user/changepw", "\"name\":" $2 ",\"password\":" $3)
            if ($1 == "hash") request(4, "user/changepw", "\"name\":" $2 ",\"hashedPassword\":" $3)
            if ($1 == "member") request(4, "user/grant", "\"user\":" $2 ",\"role\":" $3)
        }
        $2 == "\"root\"" { next }
        pass == "desired" { desired[$0] = 1; if ($1 == "password") passwords[$2] = $3 }
        pass == "remove" { current[$0] = 1; if (!($0 in desired)) remove() }
        pass == "add" && !survives() { add() }
        END { printf "%s", steps[1] steps[2] steps[3] steps[4] }' pass=desired "$2" pass=remove "$1" pass=add "$2"
}

# users_differing ACTUAL DESIRED: prints the users and roles that differ, for a message. Only a login can test a client's password.
users_differing() {
    awk '
        $2 == "\"root\"" { next }
        $1 == "password" { clients[$2] = 1; next }
        $1 == "hash" && $2 in clients { next }
        !seen[pass, $0]++ { count[$0]++ }
        END {
            for (record in count) {
                split(record, word, " ")
                if (count[record] == 1) print word[1] ~ /role|grant/ ? "role" : "user", word[2]
            }
        }' pass=desired "$2" pass=actual "$1" | sort -u | sed 's/\\u0020/ /g' | awk '{ printf "%s%s", (NR > 1 ? ", " : ""), $0 }'
}

# users_names_beyond EXCLUDED FILE...: prints, as a JSON array, the users of the files other than root and the users of EXCLUDED.
users_names_beyond() {
    local excluded="$1"
    shift
    awk '$1 != "user" { next } pass == "" { known[$2] = 1 } $2 != "\"root\"" && !($2 in known) { print $2 }' "$excluded" pass=files "$@" |
        sort -u | awk '{ names = names (NR > 1 ? "," : "") $0 } END { print "[" names "]" }'
}
