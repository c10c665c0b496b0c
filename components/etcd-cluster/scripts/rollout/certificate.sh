#!/bin/sh
# Waits for cert-manager to issue the members' certificate. The rollout pod starts before that Secret exists, so that it can
# report the wait. CERTIFICATES lists the Certificates, the members' last; it is unset without cert-manager.

# certificate_is_mounted: whether the TLS files for etcdctl are present. The kubelet refreshes the mount every minute or two, and
# whenever a container of the pod exits. watch.sh exits for that purpose when the file `certified` appears.
certificate_is_mounted() {
    if [ -z "${CERTIFICATES:-}" ]; then return 0; fi
    [ -s "$TLS_DIR/tls.crt" ] && [ -s "$TLS_DIR/ca.crt" ] && [ -s "$TLS_DIR/tls.key" ]
}

# certificate_is_pending: whether the issuer has yet to accept the lifetime or key in CERTIFICATE_SETTINGS, or the defaults after
# both were unset. The previous certificate stays mounted if it refuses, so only the Certificate's status shows that. Read the cluster
# state first.
certificate_is_pending() {
    if [ -z "${CERTIFICATES:-}" ] || [ -e "$STATE_DIR/certified" ]; then return 1; fi
    [ -n "${CERTIFICATE_SETTINGS:-}$(cluster_state_get certificate-settings)" ]
}

# certificate_poll: checks the Certificates every few seconds, and writes the result to the status and the causes file.
certificate_poll() {
    local name why=''
    if ! observe_is_due; then return 0; fi
    : >"$STATE_DIR/causes"
    for name in $CERTIFICATES; do
        if ! certificate_read "$name"; then
            log_status "waiting for Certificate $name: $KUBE_ERROR"
            return 0
        fi
        if [ "$(awk '$1 == "Ready" { print $2 }' "$SCRATCH_DIR/certificate")" = True ]; then continue; fi
        why=$(certificate_problem "$name")
        printf -- '- issuer %s Certificate %s is not issued: %s\n' "$(classify_issuer "$why")" "$name" "$why" >"$STATE_DIR/causes"
        log_status "waiting: Certificate $name is not issued: $why"
        return 0
    done
    if ! cluster_state_ensure certificate-settings "${CERTIFICATE_SETTINGS:-}"; then
        log_status "waiting: the certificate is issued, but the cluster state could not be updated: $KUBE_ERROR"
        return 0
    fi
    file_write "$STATE_DIR/certified" yes
    log_status "waiting for the kubelet to mount the certificate"
}

# certificate_read NAME: writes the Certificate's conditions to the certificate file: TYPE STATUS REASON "TEXT". It leaves out
# the conditions that describe a previous spec.
certificate_read() {
    local template
    # shellcheck disable=SC2016 # the $ signs belong to the template
    template='{{$g := .metadata.generation}}{{range .status.conditions}}{{if eq (or .observedGeneration $g) $g}}{{.type}} {{.status}} {{.reason}} {{printf "%q" .message}}{{"\n"}}{{end}}{{end}}'
    kube get certificates.cert-manager.io "$1" -o "go-template=$template" >"$SCRATCH_DIR/certificate"
}

# certificate_problem NAME: prints why the Certificate is not issued, from its latest CertificateRequest or else its own status.
certificate_problem() {
    local template line text
    # shellcheck disable=SC2016 # the $ signs belong to the template
    template='{{range .items}}{{$o := index .metadata.annotations "cert-manager.io/certificate-name"}}{{$at := .metadata.creationTimestamp}}{{range .status.conditions}}{{if ne .status "True"}}{{$at}} {{$o}} {{.reason}} {{printf "%q" .message}}{{"\n"}}{{end}}{{end}}{{end}}'
    kube get certificaterequests.cert-manager.io -o "go-template=$template" >"$SCRATCH_DIR/requests" || : >"$SCRATCH_DIR/requests"
    line=$(awk -v name="$1" '$2 == name' "$SCRATCH_DIR/requests" | sort | tail -n 1)
    if [ -n "$line" ]; then
        text="$(printf '%s\n' "$line" | awk '{ print $3 }'): $(observe_quoted 4 "$line")"
    else
        line=$(grep -m 1 -E '^(Issuing|Ready) False' "$SCRATCH_DIR/certificate") || true
        text=$(observe_quoted 4 "$line")
    fi
    printf '%s' "${text:-cert-manager has not responded yet; check that it is running}"
}
