/** Registers the members: first everything that their pods need, then the StatefulSet. */
import * as k8s from "@pulumi/kubernetes";
import * as pulumi from "@pulumi/pulumi";

import type { EtcdAuthTokenType } from "../args";
import { resolved } from "../config/outputs";
import { jwtKeyName } from "../names";
import { hasMigrated } from "../preflight";
import type { Context } from "../shared/context";
import type { History } from "../shared/history";
import { pvcVerbsFor, registerAccess } from "../shared/rbac";
import { registerScripts, scriptsFor } from "../shared/scripts";
import { registerVolumes, type Volumes } from "../storage/template";
import { registerMemberCertificate } from "../tls";
import type { Certificates } from "../tls/generated-certificates";
import { registerBootstrapPermit } from "./bootstrap-permit";
import { registerClusterState } from "./cluster-state";
import type { Credentials } from "../credentials";
import { disruptionBudget } from "./disruption-budget";
import { registerTokenType } from "../credentials/login-tokens";
import { egressPolicy, networkPolicy } from "../network/policies";
import { memberAccess } from "./rbac";
import { requestConfigMap } from "./request";
import { jwtKeySecret, rootPasswordSecret } from "../credentials/secrets";
import { headlessService } from "../network/services";
import { podTemplate, statefulSet } from "./stateful-set";

/** The values that Pulumi generates and keeps in the stack's state. */
export interface GeneratedValues {
    credentials: Credentials;
    /** The recovery request, while `recoverFrom` is set. */
    recovery: pulumi.Output<string> | undefined;
    /** Set with `tls: generated`. */
    certificates: Certificates | undefined;
}

export interface Prerequisites {
    /** Everything that must exist before a pod starts, and outlive it. */
    resources: pulumi.Input<pulumi.Resource>[];
    request: k8s.core.v1.ConfigMap;
    volumes: Volumes;
    tokenType: pulumi.Output<EtcdAuthTokenType>;
}

/**
 * The scripts, the token key and the generated certificate get a new resource name when they change. The engine
 * therefore deletes the previous ones last, after the rollout has succeeded, and old pods can mount them until then.
 */
export function registerPrerequisites(
    context: Context,
    { credentials, recovery, certificates }: GeneratedValues,
    history: Promise<History>,
): Prerequisites {
    const { name, options, parent } = context;
    const opts = { parent };
    const previousInputs = history.then((found) => found.previousInputs);
    const volumes = registerVolumes(context, previousInputs);
    const pvcVerbs = volumes.resizedTo.apply(pvcVerbsFor);
    const clusterState = registerClusterState(context, previousInputs);
    const permit = registerBootstrapPermit(context, clusterState, history);
    const request = new k8s.core.v1.ConfigMap(`${name}-recovery`, requestConfigMap(options, recovery, permit), opts);
    const jwtKey = jwtKeySecret(options, credentials.jwtKey);
    const resources = [
        new k8s.core.v1.Service(`${name}-headless`, headlessService(options), opts),
        ...registerRootPasswordSecret(context, credentials),
        registerScripts(context, "member"),
        ...((options.confirmStorageMigration ?? options.tlsMigration) ? [registerScripts(context, "migration")] : []),
        new k8s.core.v1.Secret(jwtKeyName(name, options.jwtKeyGeneration), jwtKey, opts),
        ...registerMemberCertificate(context, certificates),
        clusterState,
        request,
        ...registerAccess(name, memberAccess(options, pvcVerbs), parent),
        ...registerNetworkPolicies(context),
        new k8s.policy.v1.PodDisruptionBudget(name, disruptionBudget(options), opts),
    ];
    return { resources, request, volumes, tokenType: registerTokenType(context, history) };
}

/** The StatefulSet is created after its prerequisites and deleted before them. It changes only after `gates`. */
export function registerStatefulSet(
    { name, options, parent }: Context,
    { credentials, certificates }: GeneratedValues,
    { resources, volumes, tokenType }: Prerequisites,
    gates: pulumi.Input<pulumi.Resource>[],
): pulumi.Output<k8s.apps.v1.StatefulSet> {
    const template = resolved(options, (plain) =>
        podTemplate(plain, scriptsFor("member"), credentials.initialClusterToken, certificates?.ca, tokenType),
    );
    const register = (isMigrating: boolean): k8s.apps.v1.StatefulSet =>
        new k8s.apps.v1.StatefulSet(name, statefulSet(options, template, volumes), {
            parent,
            dependsOn: [...resources, ...gates],
            // In a storage migration, one of the gates has already deleted it without its pods. At any other time a replacement
            // must fail on the name conflict instead of deleting them, because `--target` skips the guards.
            deleteBeforeReplace: isMigrating,
            // Most guides advise recreating a StatefulSet with a larger PVC template, which then stays.
            ...(isMigrating
                ? { protect: false }
                : { ignoreChanges: ["spec.volumeClaimTemplates[0].spec.resources.requests.storage"] }),
        });
    return pulumi.output(
        options.confirmStorageMigration === undefined
            ? register(false)
            : hasMigrated(options, parent).then((done) => register(!done)),
    );
}

function registerRootPasswordSecret(
    { name, options, parent }: Context,
    { rootPassword, previousRootPassword }: Credentials,
): pulumi.Resource[] {
    if (!rootPassword) {
        return [];
    }
    const secret = rootPasswordSecret(options, rootPassword, previousRootPassword);
    return [new k8s.core.v1.Secret(`${name}-root-password`, secret, { parent })];
}

function registerNetworkPolicies({ name, options, parent }: Context): pulumi.Resource[] {
    const policies = [new k8s.networking.v1.NetworkPolicy(name, networkPolicy(options), { parent })];
    if (options.egress === "restricted") {
        policies.push(new k8s.networking.v1.NetworkPolicy(`${name}-egress`, egressPolicy(options), { parent }));
    }
    return policies;
}
