#!/bin/sh
# The root password in the Secret.

BCRYPT_MAX_BYTES=72

# password_problem: prints why root must not be given the password in the Secret, or nothing. etcd stores an empty password without
# an error, and then accepts no login.
password_problem() {
    local secret="the Secret with the root password ($SET_NAME-root-password, or the one that rootPasswordSecret names)"
    if ! grep -qs . "$PASSWORD_FILE"; then
        printf '%s' "$secret has no password in the key '$PASSWORD_KEY'. Its keys are: $(cd "${PASSWORD_FILE%/*}" 2>/dev/null && echo *). Set rootPasswordSecretKey to the right key, or add the password to the Secret"
    elif [ "$(password_text | wc -c)" -gt "$BCRYPT_MAX_BYTES" ] || [ "$(password_text | tr -cd '\000-\037' | wc -c)" -gt 0 ]; then
        printf '%s' "the key '$PASSWORD_KEY' of $secret has more than $BCRYPT_MAX_BYTES bytes, or a control character such as a line break or tab. Put another password into the Secret"
    fi
}

# password_text: prints the password as a login sends it, without the line breaks at its end.
password_text() {
    printf '%s' "$(cat "$PASSWORD_FILE")"
}

# password_login_json KEY: prints the root login as JSON, with the user name under KEY.
password_login_json() {
    printf '{"%s":"root","password":"%s"}' "$1" "$(password_text | sed -e 's/\\/\\\\/g' -e 's/"/\\"/g')"
}
