/**
 * Lets `pulumi up` finish after a kill, with the same settings or with the change reverted. The journal shows what Pulumi may have
 * done without recording it:
 *
 * - An object that Pulumi created is deleted: before it is created again, or before the rollout if it is no longer desired.
 * - An object that Pulumi updated gets an annotation. Otherwise Pulumi would see nothing to revert.
 *
 * A deletion has no note, because a delete hook would break a plain `pulumi destroy`. A missing object gets a warning.
 */
import * as pulumi from "@pulumi/pulumi";

import { namesOf } from "../../names";
import type { Context } from "../../resources/shared/context";
import { input } from "../../settings/options";
import { known } from "../../util/awaiting";
import { resourceHook } from "../../util/hooks";
import { withRedactedError } from "../../util/redact";
import { derive, isOutputOrPromise } from "../../util/unresolved";
import { rejectionOf, tryRequest } from "../api/api-server";
import { checksAreOn, connectTo, hasEngine } from "../api/connect";
import { withHooks, type Extension } from "../engine/extension";
import { Journal, objectId, type Creation } from "./journal";
import {
    isOwn,
    refuseUnlessDisposable,
    removeIfUnused,
    removeLeftover,
    warnIfMissing,
    type Leftover,
} from "./leftovers";

const INTERRUPTED_UPDATES = "etcd-cluster/interrupted-updates";

type Child = pulumi.ResourceTransformationArgs;

const resourceKey = ({ type, name }: { type: string; name: string }): string => `${type}::${name}`;

export class Resumption {
    /** Undefined if the API server cannot be asked. */
    readonly journal: Promise<Journal | undefined>;
    /** The hooks for creations. They must precede the preflight checks, which would mistake a leftover for the object in use. */
    readonly creations: Extension;
    /** The hooks for updates. They must follow the preflight checks, because an update that a check refuses has not begun. */
    readonly updates: Extension;
    /** For each resource of this run, resolves when its notes have been removed. */
    private readonly resources = new Map<string, Promise<unknown>>();
    /** The kinds and names of this run's objects. A note that a pod has forged must not get one of them deleted. */
    private readonly objects = new Set<string>();

    /** `context` is available once the component has been constructed. */
    constructor(
        name: string,
        private readonly context: () => Context,
    ) {
        this.journal = Promise.resolve().then(() => this.readJournal());
        const isObject = ({ type, name: child, resource }: Child): boolean =>
            type.startsWith("kubernetes:") &&
            resource instanceof pulumi.CustomResource &&
            child !== namesOf(name).clusterState;
        const create = resourceHook(`${name}-leftover`, (args) =>
            withRedactedError(this.beforeCreate(args), context().secrets),
        );
        const update = resourceHook(`${name}-journal`, (args) => this.beforeUpdate(args), false);
        this.creations = {
            forChild: (child) => {
                if (!isObject(child)) {
                    return child.opts;
                }
                this.resources.set(resourceKey(child), tryRequest(this.afterRecording(child)));
                const { kind, metadata } = child.props;
                if (typeof metadata?.name === "string") {
                    this.objects.add(`${kind} ${metadata.name}`);
                }
                return withHooks(child.opts, { beforeCreate: [create] });
            },
        };
        const isUpdated = (child: Child): boolean => isObject(child) && isUpdatedInPlace(child);
        this.updates = {
            forChild: (child) => withHooks(child.opts, isUpdated(child) ? { beforeUpdate: [update] } : {}),
            inputsForChild: (child) => (isUpdated(child) && hasEngine() ? this.annotate(child) : child.props),
        };
    }

    /** Resolves once the journal is up to date for all resources so far. */
    async settled(): Promise<void> {
        await Promise.all(this.resources.values());
    }

    /** Deletes the leftovers of a reverted change, once the StatefulSet and the request to the members have been reverted. */
    async removeUndesired(statefulSet: pulumi.Output<pulumi.CustomResource>): Promise<void> {
        const journal = await this.journal;
        if (!journal || pulumi.runtime.isDryRun() || !(await tryRequest(known<string>(statefulSet.id)))) {
            return;
        }
        const { options, secrets } = this.context();
        const namespace = await known<string>(input(options, "namespace"));
        const isUndesired = ({ resource, kind, metadata }: Creation): boolean =>
            !this.resources.has(resource) &&
            !this.objects.has(`${kind} ${metadata.name}`) &&
            (metadata.namespace ?? namespace) === namespace;
        for (const creation of journal.creations().filter(isUndesired)) {
            // The update does not depend on the deletion, and the next update tries again.
            await withRedactedError(removeIfUnused(journal, creation, options.name), secrets).catch(
                ({ message }: Error) => pulumi.log.warn(message),
            );
        }
    }

    private async readJournal(): Promise<Journal | undefined> {
        const { options, parent } = this.context();
        const namespace = hasEngine() ? await known<string>(input(options, "namespace")) : undefined;
        const api = namespace === undefined ? undefined : await connectTo(parent);
        return api && Journal.read(api, { name: namesOf(options.name).clusterState, namespace: namespace! });
    }

    private async beforeCreate(args: pulumi.ResourceHookArgs): Promise<void> {
        const journal = await this.journal;
        const cluster = this.context().options.name;
        const creation = await describeCreation(args, cluster);
        const isPreview = pulumi.runtime.isDryRun();
        if (!journal || !creation || (isPreview && !journal.isCreating(creation))) {
            return;
        }
        const request = journal.api.objects.read<Leftover>(creation);
        const live = await tryRequest(request);
        const isLeftover = live && isOwn(live, cluster) && (await this.isUnrecorded(journal, creation));
        if (isLeftover) {
            await refuseUnlessDisposable(journal.api, live);
        }
        if (isPreview || !(isLeftover || (await rejectionOf(request))?.reason === "NotFound")) {
            return;
        }
        await journal.beginCreation(creation);
        if (isLeftover) {
            await removeLeftover(journal.api, live, cluster);
        }
    }

    /**
     * With `--replace`, Pulumi creates an object while the recorded one exists. That never happens to a Job, which it deletes first,
     * or to a new component, for which ../preflight/owner.ts has found no other owner. So those need no note, which a destroy deletes.
     */
    private async isUnrecorded(journal: Journal, creation: Creation): Promise<boolean> {
        const { history, options } = this.context();
        const isNew = journal.wasMissing && (await history).isNew && (await checksAreOn(options));
        return journal.isCreating(creation) || creation.kind === "Job" || isNew;
    }

    private async beforeUpdate(args: pulumi.ResourceHookArgs): Promise<void> {
        const journal = await this.journal;
        await journal?.setInterruptions(resourceKey(args), journal.interruptions(resourceKey(args)) + 1);
    }

    /** An `afterCreate` hook would be too early: the engine writes its state after that, and returns the ID last. */
    private async afterRecording(child: Child): Promise<void> {
        const journal = await this.journal;
        if (!journal || pulumi.runtime.isDryRun()) {
            return;
        }
        const resource = resourceKey(child);
        const interruptions = journal.interruptions(resource);
        const id = await known<string>((child.resource as pulumi.CustomResource).id);
        if (id) {
            const created = journal.creations().find((each) => each.resource === resource && objectId(each) === id);
            if (created) {
                await journal.endCreation(created);
            }
            await journal.setInterruptions(resource, interruptions);
            if (!created) {
                await warnIfMissing(journal.api, child.props, id);
            }
        }
    }

    private annotate(child: Child): pulumi.Inputs {
        const count = this.journal.then((journal) => journal?.interruptions(resourceKey(child)));
        const added = { [INTERRUPTED_UPDATES]: count.then((value) => (value ? String(value) : undefined)) };
        const add = (plain?: object) => plain && { ...plain, ...added };
        const { metadata } = child.props as { metadata: { annotations: object } };
        // An unknown annotation must not make the others unknown.
        const { annotations: given } = metadata;
        const annotations = isOutputOrPromise(given) ? derive(given, add) : add(given);
        return { ...child.props, metadata: { ...metadata, annotations } };
    }
}

/** An object without annotations would get an empty map, and so an update. Only its labels can change in place. */
const isUpdatedInPlace = ({ type, props: { metadata } }: Child): boolean =>
    !type.endsWith(":Job") && !isOutputOrPromise(metadata) && metadata?.annotations !== undefined;

/** Undefined for an object that the user's program has made a child of the component, and for an unknown name. */
async function describeCreation(args: pulumi.ResourceHookArgs, cluster: string): Promise<Creation | undefined> {
    const { apiVersion, kind, metadata = {} } = args.newInputs ?? {};
    const labels = await known<Record<string, string>>(metadata.labels);
    const place = await known<Creation["metadata"]>({ name: metadata.name, namespace: metadata.namespace });
    return labels?.["k8s-app"] === cluster && place?.name?.includes(cluster)
        ? { apiVersion, kind, metadata: place, resource: resourceKey(args) }
        : undefined;
}
