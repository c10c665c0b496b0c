/** Registers the members: first everything that their pods need, then the StatefulSet. */
import * as k8s from "@pulumi/kubernetes";
import * as pulumi from "@pulumi/pulumi";

import { jwtKeyName, ordinalsOf } from "../../names";
import { resolved } from "../../settings/options";
import type { EtcdAuthTokenType } from "../../settings/types/credentials";
import { unknownOutput } from "../../util/sdk-internals";
import type { Credentials } from "../credentials";
import { registerTokenType } from "../credentials/login-tokens";
import { jwtKeySecret, registerRootPasswordSecret } from "../credentials/secrets";
import { registerNetworkPolicies } from "../network/policies";
import { headlessService, stableService } from "../network/services";
import type { Recovery } from "../recovery/request";
import { allOf, PERMANENT, type After, type Context, type Stage } from "../shared/context";
import { protectedDuringJoin } from "../shared/join-protection";
import { pvcVerbsFor, registerAccess } from "../shared/rbac";
import { jobScripts, registerScripts, scriptsFor } from "../shared/scripts";
import { registerVolumes, type Volumes } from "../storage/template";
import { registerMemberCertificate } from "../tls";
import type { Certificates } from "../tls/generated-certificates";
import { registerBootstrapPermit } from "./bootstrap-permit";
import { registerClusterState } from "./cluster-state";
import { disruptionBudget } from "./disruption-budget";
import { memberAccess } from "./rbac";
import { requestConfigMap } from "./request";
import { podTemplate, statefulSet, TEMPLATE_KEYS } from "./stateful-set";

/** The values that Pulumi generates and keeps in the stack's state. */
export interface GeneratedValues extends Recovery {
    credentials: Credentials;
    /** Set with `tls: generated`. */
    certificates: Certificates | undefined;
}

export interface Prerequisites {
    request: k8s.core.v1.ConfigMap;
    volumes: Volumes;
    tokenType: pulumi.Output<EtcdAuthTokenType>;
    /** An object that awaits this value skips the provider's dry run in some previews; see registerDryRunSwitch. */
    awaited: pulumi.Output<string>;
}

/**
 * The scripts, the token key and the generated certificate get a new resource name when they change. The engine
 * therefore deletes the previous ones last, after the rollout has succeeded, and old pods can mount them until then.
 */
export function registerPrerequisites(
    context: Context,
    { credentials, recovery, nonce, certificates }: GeneratedValues,
): Prerequisites & { prepared: Stage } {
    const { name, options, parent } = context;
    const opts = { parent };
    const volumes = registerVolumes(context);
    const pvcVerbs = volumes.resizedTo.apply(pvcVerbsFor);
    const clusterState = registerClusterState(context);
    const permit = registerBootstrapPermit(context, clusterState, nonce);
    const request = new k8s.core.v1.ConfigMap(`${name}-recovery`, requestConfigMap(options, recovery, permit), opts);
    const awaited = registerDryRunSwitch(context);
    const jwtKey = jwtKeySecret(options, credentials.jwtKey);
    const prepared = [
        new k8s.core.v1.Service(`${name}-headless`, headlessService(options), opts),
        // Every possible member gets a Service, because `kubectl scale` creates none.
        ...(options.stableAddresses ? ordinalsOf() : []).map(
            (ordinal) => new k8s.core.v1.Service(`${name}-stable-${ordinal}`, stableService(options, ordinal), opts),
        ),
        ...registerRootPasswordSecret(context, credentials),
        ...jobScripts().map((scripts) => registerScripts(context, scripts)),
        new k8s.core.v1.Secret(jwtKeyName(name, options.jwtKeyGeneration), jwtKey, opts),
        ...registerMemberCertificate(context, certificates),
        clusterState,
        request,
        ...registerAccess(name, memberAccess(options, pvcVerbs), parent),
        ...registerNetworkPolicies(context),
        new k8s.policy.v1.PodDisruptionBudget(name, disruptionBudget(options, awaited), opts),
    ];
    return { prepared, request, volumes, awaited, tokenType: registerTokenType(context) };
}

/**
 * The dry run of an object's first update keeps the fields that the update removes. That gives a disruption budget both limits, and
 * a volume of an earlier format two types. The provider skips the dry run of an object that awaits an unknown value, and the ID of
 * this Stash is unknown in two previews: that of the upgrade from 0.2.0 or earlier, and that of a change to or from one member.
 */
const registerDryRunSwitch = ({ name, options, parent }: Context): pulumi.Output<string> =>
    new pulumi.Stash(
        `${name}-single-member`,
        { input: options.replicas === 1 },
        { parent, replaceOnChanges: ["input"] },
    ).id;

export function registerStatefulSet(
    { name, options, parent, history, hasMigrated }: Context,
    { credentials, certificates }: GeneratedValues,
    { volumes, tokenType, awaited }: Prerequisites,
    after: After<"prepared" | "backedUp" | "secretChecked" | "storageChecked">,
): pulumi.Output<k8s.apps.v1.StatefulSet> {
    const template = resolved(options, TEMPLATE_KEYS, (plain) =>
        podTemplate(plain, scriptsFor("member"), credentials.initialClusterToken, certificates?.ca, tokenType),
    );
    const owner = awaited.apply(async () => (await history).urn);
    // The dry run of a replacement would report that the StatefulSet already exists.
    const ownerFor = (isMigrating: boolean): pulumi.Output<string> =>
        isMigrating && pulumi.runtime.isDryRun() ? unknownOutput() : owner;
    const register = (isMigrating: boolean, protection?: pulumi.ResourceOptions): k8s.apps.v1.StatefulSet =>
        new k8s.apps.v1.StatefulSet(name, statefulSet(options, template, volumes, ownerFor(isMigrating)), {
            parent,
            dependsOn: allOf(after),
            ...PERMANENT,
            ...protection,
            // In a storage migration, the check has deleted the StatefulSet without its pods. At any other time a replacement
            // must fail on the name conflict instead of deleting them, because `--target` skips the guards.
            deleteBeforeReplace: isMigrating,
            // Most guides advise recreating a StatefulSet with a larger PVC template, which then stays.
            ...(isMigrating
                ? { protect: false }
                : { ignoreChanges: ["spec.volumeClaimTemplates[0].spec.resources.requests.storage"] }),
        });
    return pulumi.output(
        options.confirmStorageMigration === undefined
            ? protectedDuringJoin(options, (protection) => register(false, protection))
            : hasMigrated().then((done) => register(!done)),
    );
}
