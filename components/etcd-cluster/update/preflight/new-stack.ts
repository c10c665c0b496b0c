/**
 * Stops a new stack before it creates anything, while its settings can still change freely: for a name that is too long, and for
 * missing prerequisites. A preview only warns of those, because the program may create them. So does any update of an existing stack,
 * because that may be a repair.
 */
import * as pulumi from "@pulumi/pulumi";

import { DEFAULT_NAMESPACE, MAX_NAME_LENGTH } from "../../names";
import type { Context } from "../../resources/shared/context";
import { input } from "../../settings/options";
import type { EtcdClusterArgs } from "../../settings/types";
import { known } from "../../util/awaiting";
import { resourceHook } from "../../util/hooks";
import { poll } from "../../util/poll";
import { redacted } from "../../util/redact";
import { checksAreOn, connectTo, hasEngine } from "../api/connect";
import { providerValuesOf } from "../api/provider-settings";
import type { Extension } from "../engine/extension";
import { findMissing, labelOf, listPrerequisites, type Prerequisite } from "./prerequisites";

/** How long to wait for an object that the same program, or an operator, creates without a dependency. */
const WAIT_SECONDS = 30;

const MANUAL = "See docs/troubleshooting.md, 'A prerequisite is missing'.";

/** `context` is available once the component has been constructed. Call `warnIfExisting` then. */
export function newStackChecks(
    name: string,
    args: EtcdClusterArgs,
    awaited: Promise<{ values: EtcdClusterArgs }>,
    context: () => Context,
): Extension & { warnIfExisting(): Promise<void> } {
    /** The objects that the program makes children of the component. They cannot exist before it. */
    const children = new Set<string>();

    const fetchMissing = async (): Promise<Prerequisite[]> => {
        const { options, parent } = context();
        const api = (await checksAreOn(options)) ? await connectTo(parent) : undefined;
        if (!api) {
            return [];
        }
        // An Output probably comes from a resource of the same program, which a preview does not create.
        const given = pulumi.runtime.isDryRun() ? args : (await awaited).values;
        const namespace = await known<string>(input(options, "namespace"));
        const missing = await findMissing(listPrerequisites(api, given, namespace));
        return missing.filter((each) => !children.has(labelOf(each)));
    };
    const warnOf = async (missing: Prerequisite[]): Promise<void> => {
        if (missing.length > 0) {
            const lines = [
                "these prerequisites are missing, unless this program creates them:",
                ...missing.map(lineOf),
            ];
            await pulumi.log.warn(redacted([...lines, MANUAL].join("\n"), await context().secrets));
        }
    };
    const check = resourceHook(`${name}-new-stack`, async () => {
        const { values } = await awaited;
        refuseLongName(context().options.name, values);
        await warnIfOtherNamespace(context());
        let missing = await fetchMissing();
        const mayProceed = (): boolean => !missing.some((each) => isBlocking(each, values));
        const recheck = async (): Promise<boolean> => {
            missing = await findMissing(missing);
            return mayProceed();
        };
        if (pulumi.runtime.isDryRun() || mayProceed() || (await poll({ limitMs: WAIT_SECONDS * 1000 }, recheck))) {
            return warnOf(missing);
        }
        throw new Error(redacted(refusalFor(missing, values), await context().secrets));
    });
    return {
        hooks: { beforeCreate: [check] },
        forChild: ({ props, opts }) => {
            if (typeof props.kind === "string" && typeof props.metadata?.name === "string") {
                children.add(labelOf({ kind: props.kind, name: props.metadata.name }));
            }
            return opts;
        },
        warnIfExisting: async () => {
            if (hasEngine() && !(await context().history).isNew) {
                await warnOf(await fetchMissing());
            }
        },
    };
}

/** Whether the stack takes over the volumes of an earlier cluster. */
const keepsVolumes = ({ adopt, confirmKeptVolumes, initialClusterToken }: EtcdClusterArgs): boolean =>
    Boolean(adopt) || (confirmKeptVolumes ?? initialClusterToken) !== undefined;

/** A stack that brings data back waits only for its own namespace, without which nothing can be created. */
function isBlocking({ setting, isOptional }: Prerequisite, args: EtcdClusterArgs): boolean {
    const hasData = keepsVolumes(args) || (args.recoverSnapshot ?? args.recoverStore) !== undefined;
    return hasData ? setting === "namespace" : !isOptional;
}

const lineOf = (each: Prerequisite): string => `  ${each.setting}: ${labelOf(each)} does not exist. ${each.advice}`;

function refusalFor(missing: Prerequisite[], { backup }: EtcdClusterArgs): string {
    const isRestorable = backup && missing.every(({ setting }) => /^(clients\.|monitoring$)/.test(setting));
    return [
        "refused, nothing was created: these prerequisites are missing:",
        ...missing.map(lineOf),
        `Then run pulumi up again. If this program creates one, make the cluster depend on that resource. ${MANUAL}`,
        ...(isRestorable
            ? ["To restore a backup without them: pulumi config set recoverSnapshot backup:latest && pulumi up"]
            : []),
    ].join("\n");
}

/** Volumes are named after their cluster, so a stack that keeps them has no choice. */
function refuseLongName(name: string, args: EtcdClusterArgs): void {
    if (name.length > MAX_NAME_LENGTH && !keepsVolumes(args)) {
        throw new Error(
            `refused, nothing was created: name has ${name.length} characters. Backups, defragmentation and replaceLostMemberAfter need at most ${MAX_NAME_LENGTH}, and the name cannot change later. Shorten it.`,
        );
    }
}

/** The cluster does not follow the provider's namespace or the context's, and cannot move later. */
async function warnIfOtherNamespace({ options, parent }: Context): Promise<void> {
    if ((await known<string>(input(options, "namespace"))) !== DEFAULT_NAMESPACE) {
        return;
    }
    const preferred = (await providerValuesOf(parent))?.namespace || (await connectTo(parent))?.namespace;
    if (preferred && preferred !== DEFAULT_NAMESPACE) {
        await pulumi.log.warn(
            `etcd will be created in the namespace default, although the Kubernetes provider or its context selects ${preferred}. It cannot move later. To create it in ${preferred}: pulumi config set namespace ${preferred}`,
        );
    }
}
