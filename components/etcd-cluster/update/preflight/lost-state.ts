/**
 * The way back after `pulumi destroy` or `pulumi refresh` ran against another Kubernetes cluster. Neither runs the program, so only
 * the next update can notice. Only the stack's history still has the CA's key and the generated passwords.
 */
import * as pulumi from "@pulumi/pulumi";

import { quoted } from "../../util/quoted";
import { fullStackName } from "../api/commands";

/** Pulumi gives every stack of a local or bucket backend this organization. */
const SELF_MANAGED = "organization";

/**
 * `uid` is that of the live cluster-state ConfigMap. The commands import only a state that has it, so they cannot take over the
 * objects of a stack in another backend. A destroy that was interrupted also leaves a state with it, so only updates count.
 */
export function wayBack(uid: string): string[] {
    const stack = `--stack ${quoted(fullStackName())}`;
    const selfManaged = [
        `( set -e`,
        `backend=$(pulumi whoami --json | node -p 'JSON.parse(fs.readFileSync(0)).url.replace(/^file:..|[?].*/g, "").replace(/^~/, os.homedir)')`,
        `state=$(find "$backend/.pulumi/history" -name ${quoted(`${pulumi.getStack()}-*.history.json`)} | sort | while read -r entry; do`,
        `  file=\${entry%history.json}checkpoint.json`,
        `  if grep -q '"kind": *"update"' "$entry" && grep -q '"uid": *"${uid}"' "$file"; then echo "$file"; fi`,
        `done | tail -n 1)`,
        `node -p 'old = JSON.parse(fs.readFileSync(0)); JSON.stringify({ ...old, deployment: old.checkpoint.latest })' <"\${state:?no update in this backend has those objects}" | pulumi stack import ${stack}`,
        `pulumi up --refresh ${stack}`,
        `)`,
    ];
    const cloud = [
        `pulumi stack history ${stack}    # VERSION is the last update before that`,
        `pulumi stack export ${stack} --version VERSION | pulumi stack import ${stack}`,
        `pulumi up --refresh ${stack}`,
    ];
    return [
        "This imports the state from before that, which keeps the data, the CA and the logins:",
        ...(pulumi.getOrganization() === SELF_MANAGED ? selfManaged : cloud).map((line) => `    ${line}`),
        "For a backend in a bucket, see docs/troubleshooting.md, 'The state has lost the cluster'.",
    ];
}

/** The error for a component that the state still has, but with no objects, or with those of another Kubernetes cluster. */
export function refreshedElsewhereError(cluster: string, uid: string): string {
    return [
        `refused, no object was changed: the etcd cluster ${cluster} exists, but the stack's state has lost its objects. That happens when pulumi refresh runs against another Kubernetes cluster.`,
        ...wayBack(uid),
    ].join("\n");
}

/**
 * Whether the stack's state has that resource. A create hook runs for a replacement too, and cannot tell the two apart. Undefined if
 * the engine does not answer.
 */
export async function isInState(urn: string): Promise<boolean | undefined> {
    return pulumi.runtime.invoke("pulumi:pulumi:readStackResourceOutputs", { stackName: fullStackName() }).then(
        ({ outputs }: { outputs: object }) => urn in outputs,
        () => undefined,
    );
}
