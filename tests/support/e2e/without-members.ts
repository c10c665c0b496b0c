// The component's objects on the real API server, created by the real engine and provider, but with no running member. Such a
// stack takes seconds to create, and can have settings that no pod could start with here.
import assert from "node:assert/strict";
import { randomBytes } from "crypto";

import * as pulumi from "@pulumi/pulumi";

import { EtcdCluster, type EtcdClusterArgs } from "../../../components";
import { TestStack, type Outcome, type Program } from "./engine";
import { kubectl } from "./kubectl";

/** The deadline exempts this pod from the namespace's quota. */
const SUCCEEDING_POD = {
    restartPolicy: "Never",
    activeDeadlineSeconds: 600,
    containers: [{ name: "true", image: "docker.io/library/busybox:1.37.0-musl", command: ["/bin/busybox", "true"] }],
};

/** Lets an update succeed without members. A preview keeps the Jobs' real pods, so that the API server validates them. */
const withoutWaiting: pulumi.ResourceTransformation = ({ type, props, opts }) => {
    if (type.endsWith(":Job")) {
        const isAwaited = props.metadata.annotations["pulumi.com/replaceUnready"] && !pulumi.runtime.isDryRun();
        const spec = { ...props.spec, template: { spec: SUCCEEDING_POD } };
        return isAwaited ? { props: { ...props, spec }, opts } : undefined;
    }
    if (!/:(Service|Certificate|Issuer|PersistentVolumeClaim)$/.test(type)) {
        return undefined;
    }
    const annotations = pulumi
        .output(props.metadata.annotations)
        .apply((own) => ({ ...own, "pulumi.com/skipAwait": "true" }));
    return { props: { ...props, metadata: { ...props.metadata, annotations } }, opts };
};

export const clusterWithoutMembers = (name: string, args: EtcdClusterArgs, opts?: pulumi.ComponentResourceOptions) =>
    void new EtcdCluster(name, args, { ...opts, transformations: [withoutWaiting] });

/** What the user reads. `Outcome.text` also has megabytes of debug messages. */
export const errorsOf = ({ messages, text }: Outcome): string =>
    messages
        .filter(({ severity }) => severity === "error")
        .map((each) => each.text.replaceAll(/<\{%.*?%\}>/g, ""))
        .join("\n") || text.slice(-2000);

export function assertOk(outcome: Outcome): Outcome {
    assert.ok(outcome.ok, errorsOf(outcome));
    return outcome;
}

/** Runs `work` with a fresh stack that `program` has created, in a namespace that admits no member. */
export async function withFreshStack(
    program: (namespace: string) => Program,
    work: (stack: TestStack, namespace: string) => Promise<void>,
): Promise<void> {
    const namespace = `fresh-${randomBytes(4).toString("hex")}`;
    await kubectl("create", "namespace", namespace);
    const stack = await TestStack.create(program(namespace));
    try {
        await kubectl("-n", namespace, "create", "quota", "no-members", "--hard=pods=0", "--scopes=NotTerminating");
        assertOk(await stack.up());
        await work(stack, namespace);
    } finally {
        stack.remove();
        // A node port is free again only when its Service is gone.
        await kubectl("-n", namespace, "delete", "services", "--all");
        await kubectl("delete", "namespace", namespace, "--wait=false");
    }
}
