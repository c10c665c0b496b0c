#!/bin/sh
# Classifies Kubernetes error messages. Each function prints `final` if the error lasts until someone intervenes, or `wait` if it
# may clear by itself. Unknown messages are `wait`.

# classify_admission TEXT: classifies a rejected object. An exhausted quota and an unreachable webhook can both recover.
# "insufficient quota" cannot: it means that the namespace needs a quota for such pods and has none.
classify_admission() {
    case $1 in
        *'exceeded quota'* | *'status unknown for quota'*) echo wait ;;
        *'failed calling webhook'* | *'failed to call webhook'* | *'error looking up service account'*) echo wait ;;
        *'not yet ready to handle request'* | *'is being terminated'* | *'object is being deleted'*) echo wait ;;
        *'is forbidden'* | *'denied the request'* | *'denied request'* | *'is invalid'*) echo final ;;
        *'insufficient quota'*) echo final ;;
        *) echo wait ;;
    esac
}

# classify_image TEXT: classifies a failed image pull. Registry outages, rate limits and full node disks are temporary.
classify_image() {
    case $1 in
        *' 429'* | *toomanyrequests* | *'oo many requests'* | *'oo Many Requests'* | *'rate limit'*) echo wait ;;
        *imeout* | *'deadline exceeded'* | *'context canceled'* | *'connection re'* | *'no such host'* | *'no route to host'*) echo wait ;;
        *'server misbehaving'* | *'is unreachable'* | *'TLS handshake'* | *'no space left'* | *EOF*) echo wait ;;
        *'Internal Server Error'* | *'Bad Gateway'* | *'Service Unavailable'* | *'status code 5'* | *' 50'[0-9]' '*) echo wait ;;
        *'not found'* | *'manifest unknown'* | *'does not exist'* | *'no match for platform'*) echo final ;;
        *denied* | *nauthorized* | *'uthentication required'* | *'uthorization failed'* | *Forbidden*) echo final ;;
        *'invalid reference format'* | *InvalidImageName* | *'couldn'"'"'t parse image'* | *ErrImageNeverPull* | *'pull policy of Never'*) echo final ;;
        *) echo wait ;;
    esac
}

# classify_issuer TEXT: classifies why a certificate was not issued.
classify_issuer() {
    case $1 in
        *'Referenced "'*'" not found'*) echo final ;;
        Denied* | InvalidRequest*) echo final ;;
        *) echo wait ;;
    esac
}

# classify_storage_class TEXT: classifies why no volume was provisioned.
classify_storage_class() {
    case $1 in
        *'storageclass.storage.k8s.io "'*'" not found'*) echo final ;;
        *) echo wait ;;
    esac
}
