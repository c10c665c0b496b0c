/**
 * Prints the commands that clean up after a first `pulumi up` with a mistake in an immutable setting. The program cannot tell
 * that case from a failed update of a cluster with data, so the commands check the Kubernetes cluster and stop at any sign of
 * data. They delete the PVCs too, because the next attempt has a different cluster token.
 */
import { namesOf, PVC_TEMPLATE, selectorOf } from "../../names";

/** Checks the cluster-state ConfigMap and every PVC. scripts/member/bootstrap/report.sh writes the reports. */
const emptyCheck = (name: string): string[] => [
    `check_empty() {`,
    `  state=$(k get configmap ${namesOf(name).clusterState} --output 'jsonpath={.data}')`,
    `  case $state in *'"formed"'* | *'":"data '* | *'":"foreign '*) echo "Stopped: this cluster has or had data: $state"; exit 1 ;; esac`,
    `  claims=$(k get persistentvolumeclaims --selector ${selectorOf(name)} --output 'jsonpath={range .items[*]}{.metadata.name},{.status.phase}{"\\n"}{end}')`,
    // Read line by line, because zsh does not split words.
    `  printf '%s\\n' "$claims" | while read -r claim; do`,
    `    [ -n "$claim" ] || continue`,
    `    number=\${claim#${PVC_TEMPLATE}-${namesOf(name).statefulSet}-} number=\${number%,*}`,
    `    case $claim$state in *,Pending* | *"\\"member-$number\\":\\"empty "* | *"\\"member-$number\\":\\"started "*) ;;`,
    `      *) echo "Stopped: $claim may hold data. No pod has reported it as empty."; exit 1 ;; esac`,
    `  done`,
    `}`,
];

/** `name` is that of the failed update, and `kubectl` selects its cluster and namespace. `urn` limits the destroy to this component. */
export function cleanupInstructions(name: string, kubectl: string, urn: string): string {
    const { statefulSet } = namesOf(name);
    const lines = [
        `( set -eu`,
        `k() { ${kubectl} "$@"; }`,
        ...emptyCheck(name),
        `check_empty`,
        `k scale statefulset ${statefulSet} --replicas 0 || test -z "$(k get statefulset ${statefulSet} --ignore-not-found --output name)"`,
        `k wait pod --selector ${selectorOf(name)} --for delete --timeout 300s`,
        `check_empty`,
        // With --target-dependents, Pulumi would also destroy the applications that use the cluster's outputs.
        `pulumi destroy --target '${urn}' $(pulumi stack export | awk -F '"' -v parent='${urn}' '$2 == "urn" { urn = $4 } $2 == "parent" && $4 == parent { print "--target=" urn }')`,
        `k delete persistentvolumeclaim --selector ${selectorOf(name)}`,
        `)`,
    ];
    return [
        "  The last pulumi up failed. If none has ever succeeded, no member was ever Ready, and you can delete this cluster and its PVCs. The commands below delete nothing unless they can verify that there is no data. Run them, then run pulumi up. See docs/troubleshooting.md, 'The first pulumi up failed'.",
        ...lines.map((line) => `    ${line}`),
    ].join("\n");
}
