// Kubernetes 1.34's messages for a pod that it did not create, and whether only a person can fix the cause (`final`).
// The scripts and the program classify them separately, and must agree.

/** GKE's answer to a system priority class outside kube-system. Unlike other refusals, it does not say "forbidden". */
export const SCOPES_REFUSAL =
    "insufficient quota to match these scopes: [{PriorityClass In [system-node-critical system-cluster-critical]}]";

export const ADMISSION: [verdict: "final" | "wait", text: string][] = [
    ["final", 'pods "set-0" is forbidden: failed quota: q: must specify limits.cpu for: etcd'],
    ["final", 'pods "set-0" is forbidden: violates PodSecurity "restricted:latest": x'],
    ["final", 'pods "set-0" is forbidden: no PriorityClass with name high was found'],
    ["final", 'admission webhook "v.example" denied the request: no label team'],
    ["final", `pods "set-0" is forbidden: ValidatingAdmissionPolicy 'p' with binding 'b' denied request: no`],
    ["final", 'Pod "set-0" is invalid: spec.containers[0].resources.requests: Invalid value'],
    ["final", SCOPES_REFUSAL],
    ["wait", 'pods "set-0" is forbidden: exceeded quota: q, requested: cpu=1, used: cpu=4'],
    ["wait", 'pods "set-0" is forbidden: status unknown for quota: q, resources: pods'],
    ["wait", 'pods "set-0" is forbidden: error looking up service account d/set: not found'],
    ["wait", 'Internal error occurred: failed calling webhook "v.example": connection refused'],
    ["wait", "etcdserver: request timed out"],
];
