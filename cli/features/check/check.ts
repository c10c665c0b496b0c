/** `check`: takes a throwaway etcd cluster through its whole lifecycle on the user's Kubernetes cluster. */
import { randomBytes } from "crypto";
import { once, setMaxListeners } from "events";

import type { EtcdClusterArgs } from "../../../components";
import { normalized, type PlainArgs } from "../../../components/etcd-cluster/for-cli";
import type { Selection } from "../../cluster/cluster";
import { findCluster } from "../../cluster/select";
import { EXIT, UsageError } from "../../terminal/errors";
import { print, log, type OutputOptions } from "../../terminal/output";
import { Journey, type Measured } from "./journey";
import { createNamespace, deleteNamespace, fetchKubernetesVersion } from "./namespace";
import { ThrowawayStack } from "./stack";
import { summarize, type StepResult } from "./summary";

export interface CheckOptions extends Selection, OutputOptions {
    set?: EtcdClusterArgs;
}

export async function check(options: CheckOptions): Promise<number> {
    const { kubeconfig, context, namespace, name } = options;
    const set = normalized(options.set ?? {}) as PlainArgs;
    if (!context) {
        throw new UsageError("name the Kubernetes cluster with --context. For the names: kubectl config get-contexts");
    }
    if (namespace !== undefined || name !== undefined || options.stack !== undefined) {
        throw new UsageError(
            "the check creates its own namespace and cluster, so it takes neither -n nor --name nor --stack.",
        );
    }
    const signal = abortOnSignals();
    const place = { name: "check", namespace: `etcd-check-${randomBytes(4).toString("hex")}` };
    const cluster = await findCluster({ kubeconfig, context, ...place });
    const kubernetes = await fetchKubernetesVersion(cluster);
    const stack = await ThrowawayStack.create({ kubeconfig, context, ...place }, signal);
    await createNamespace(cluster, set).catch(async (error: Error) => {
        await stack.forget();
        throw error;
    });
    log(`- created namespace ${place.namespace} on Kubernetes ${kubernetes}.`);
    log("  The check takes several minutes, and stops members on purpose. Ctrl-C ends it and deletes the namespace.");
    const journey = new Journey(cluster, stack, { ...set, ...place }, signal);
    const steps: StepResult[] = [];
    const plan = Object.entries(journey.steps);
    for (const [step, work] of plan) {
        if (steps.every(({ result }) => result === "passed")) {
            log(`- step ${steps.length + 1} of ${plan.length}: ${step}`);
            steps.push(await timed(step, work, signal));
        } else {
            steps.push({ step, result: "not run" });
        }
    }
    if (steps.some(({ result }) => result === "failed")) {
        await journey.explain();
    }
    log(`- deleting namespace ${place.namespace}`);
    steps.push(await timed("clean up", () => deleteNamespace(cluster).finally(() => stack.forget())));
    const { text, ...verdict } = summarize(steps, `Kubernetes ${kubernetes}, Pulumi ${stack.version}`);
    print(options, { ...verdict, kubernetes, pulumi: stack.version, steps }, text);
    return verdict.passed ? EXIT.ok : EXIT.failed;
}

/** Returns a signal that aborts on Ctrl-C. Further signals are ignored, because a shell and npm each forward the first one. */
function abortOnSignals(): AbortSignal {
    const controller = new AbortController();
    // Every step and every Pulumi call adds a listener.
    setMaxListeners(0, controller.signal);
    for (const name of ["SIGINT", "SIGTERM", "SIGHUP"]) {
        process.on(name, () => controller.abort());
    }
    // The terminal may be gone after SIGHUP.
    process.stderr.on("error", () => {});
    return controller.signal;
}

/** Runs a step. It does not wait for an interrupted one, which can create nothing in a namespace that is being deleted. */
async function timed(step: string, work: () => Promise<Measured | void>, signal?: AbortSignal): Promise<StepResult> {
    const began = performance.now();
    const seconds = () => Math.round((performance.now() - began) / 1000);
    try {
        signal?.throwIfAborted();
        const measured = await Promise.race([work(), ...(signal ? [once(signal, "abort").then(() => {})] : [])]);
        signal?.throwIfAborted();
        return { step, result: "passed", seconds: seconds(), ...measured };
    } catch (error) {
        return signal?.aborted
            ? { step, result: "interrupted", seconds: seconds() }
            : { step, result: "failed", seconds: seconds(), error: (error as Error).message.trim() };
    }
}
