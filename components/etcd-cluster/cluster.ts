/** The EtcdCluster component. It checks settings/, guards the update with update/, and registers resources/. The pods run scripts/. */
import * as pulumi from "@pulumi/pulumi";

import { COMPONENT_TYPE, namesOf } from "./names";
import { backupLocation, registerBackups, registerBackupSchedule, registerRestore } from "./resources/backup";
import { registerClients } from "./resources/clients";
import { registerCredentials } from "./resources/credentials";
import { registerDefragmentation } from "./resources/defrag";
import { registerPrerequisites, registerStatefulSet } from "./resources/members";
import { registerMonitoring } from "./resources/monitoring";
import { registerEndpoints } from "./resources/network/endpoints";
import { registerRecoveryRequest } from "./resources/recovery/request";
import { registerReplacement } from "./resources/replace";
import { registerRollout } from "./resources/rollout";
import type { After, Context } from "./resources/shared/context";
import { registerDefaultImages } from "./resources/shared/remember";
import { rootPasswordSecretName } from "./resources/shared/secret";
import { registerStorageMigration } from "./resources/storage";
import { registerExpiries } from "./resources/tls/expiries";
import { registerGeneratedCertificates } from "./resources/tls/generated-certificates";
import { registerSecretCheck } from "./resources/tls/secret-check";
import { input, resolved, type Options } from "./settings/options";
import { optionsFrom } from "./settings/options/resolve";
import type { EtcdClientOutputs, EtcdClusterArgs } from "./settings/types";
import { normalized } from "./settings/validation/normalize";
import { warnIfRendering } from "./update/api/provider-settings";
import { awaitArguments, checkedArguments, validate } from "./update/arguments/awaited";
import { logWarnings } from "./update/arguments/warnings";
import { watchDryRuns } from "./update/engine/applied";
import { PROTECTION, trackChildren } from "./update/engine/children";
import { extended } from "./update/engine/extension";
import { isFirstUpdate, watchHistory } from "./update/engine/history";
import { changeGuards, frozenInputs } from "./update/guards";
import { pinKubernetesCluster } from "./update/guards/kubernetes-cluster";
import { checkDefaultVersion } from "./update/guards/default-version";
import { patches } from "./update/patches";
import { secretData } from "./update/patches/secret-data";
import { preflight } from "./update/preflight";
import { falseConflicts } from "./update/preflight/false-conflicts";
import { newStackChecks } from "./update/preflight/new-stack";
import { progress } from "./update/preflight/progress";
import { hasMigrated } from "./update/preflight/replacement";
import { sameObjects } from "./update/preflight/same-objects";
import { leavesWorkingStore } from "./update/preflight/store-change";
import { summary } from "./update/preflight/summary";
import { Resumption } from "./update/resume";
import { requireNodeVersion } from "./util/node-version";
import { isUnresolved } from "./util/unresolved";

/**
 * A highly available etcd cluster on Kubernetes: a StatefulSet with its Services, RBAC, disruption budget, network
 * policies and credentials. Invalid arguments raise one `pulumi.RunError` at preview that lists every problem.
 */
export class EtcdCluster extends pulumi.ComponentResource {
    /** Client URL inside the Kubernetes cluster. It balances over the Ready members. */
    public readonly endpoint!: pulumi.Output<string>;
    /** Client URL of each member, by ordinal, for client-side load balancing. */
    public readonly endpoints!: pulumi.Output<string[]>;
    /**
     * PEM bundle of the CAs that clients should trust, with `tls: generated`. Undefined in the other modes, because the
     * stack's state holds nothing from a Secret with someone else's private key.
     */
    public readonly caCert!: pulumi.Output<string | undefined>;
    /**
     * Client URL from outside the Kubernetes cluster. For NodePort it is `https://<externalHost>:<port>` (`http` with
     * `tls: off`), or only the port if `externalHost` is unset. Undefined for ClusterIP.
     */
    public readonly externalEndpoint!: pulumi.Output<string | undefined>;
    /** External client URL of each member, by ordinal. Empty without `memberServices`. */
    public readonly externalEndpoints!: pulumi.Output<string[]>;
    /**
     * The login of each application in the argument `clients`, by its name. A resource that uses one of these values is created
     * after the user and its Secret exist.
     */
    public readonly clients!: Record<string, EtcdClientOutputs>;
    /** Name of the Service behind `endpoint`. */
    public readonly clientService!: pulumi.Output<string>;
    /** Name of the Secret that holds the root password under the key `rootPasswordSecretKey`. */
    public readonly rootPasswordSecret!: pulumi.Output<string>;
    /** The root password, as a Pulumi secret. Undefined with `rootPasswordSecret`, which the program never reads. */
    public readonly rootPassword!: pulumi.Output<string | undefined>;
    /** Identifies the data on the volumes. */
    public readonly initialClusterToken!: pulumi.Output<string>;
    /** The etcd version that all members run. It is set only after a successful rollout. */
    public readonly version!: pulumi.Output<string>;
    /**
     * Where backups are stored. Undefined without `backup`. It does not name the latest backup, because an output
     * changes only during `pulumi up`.
     */
    public readonly backups!: pulumi.Output<string | undefined>;
    /** Name of the StatefulSet. */
    public readonly statefulSet!: pulumi.Output<string>;
    /** Namespace of the cluster's objects. */
    public readonly namespace!: pulumi.Output<string>;

    // Pulumi's schema inference cannot describe a pod spec, so `pod` is untyped here. ../index.ts restores its type.
    // eslint-disable-next-line @typescript-eslint/no-explicit-any
    constructor(name: string, args: EtcdClusterArgs<any> = {}, opts: pulumi.ComponentResourceOptions = {}) {
        requireNodeVersion(pulumi.RunError);
        args = normalized(args);
        validate(args);
        const awaited = awaitArguments(args);
        const checked = checkedArguments(args, awaited);
        // The default images come from a child, which exists once the constructor has returned.
        const options: Options = optionsFrom(
            args,
            checked,
            Promise.resolve().then(() => defaultImages),
        );
        const history = watchHistory(name);
        const children = trackChildren(name);
        const dryRuns = watchDryRuns(name);
        const resumption = new Resumption(name, () => context);
        const hasObjects = resumption.journal.then((journal) => journal && !journal.wasMissing);
        const pin = pinKubernetesCluster(name, () => context, hasObjects);
        const preview = summary(name, () => context);
        const newStack = newStackChecks(name, args, awaited, () => context);
        const extensions = [
            changeGuards(name, args, () => context),
            pin,
            history,
            children,
            sameObjects(name, () => context),
            dryRuns,
            resumption.creations,
            patches(name, () => context),
            progress(name, () => context),
            preflight(name, () => context),
            newStack,
            resumption.updates,
            falseConflicts(name, () => context),
            preview,
            PROTECTION,
        ];
        const problems = isUnresolved(args) ? awaited.then((found) => found.problems) : undefined;
        const inputs = { ...frozenInputs(args, options, problems), ...pin.inputs };
        super(COMPONENT_TYPE, name, inputs, extended(COMPONENT_TYPE, opts, extensions));
        const secrets = awaited.then((found) => found.secrets);
        const context: Context = {
            name,
            options,
            parent: this,
            history: history.of(this),
            isFirst: resumption.journal.then(async (journal) =>
                isFirstUpdate(await context.history, journal?.wasMissing),
            ),
            applied: dryRuns.applied,
            inPlace: secretData(() => context),
            secrets,
            hasMigrated: () => hasMigrated(context),
            leavesWorkingStore: () => leavesWorkingStore(context),
        };
        // A message about a component that is then refused would block all later ones in an Automation API process.
        void context.history.then(() => {
            logWarnings(context, checked);
            return warnIfRendering(this);
        });

        const defaultImages = registerDefaultImages(context, async ({ version }) =>
            checkDefaultVersion(context, (await awaited).values, version),
        );
        const credentials = registerCredentials(context, args);
        const token = credentials.initialClusterToken;
        const { recovery, nonce } = registerRecoveryRequest(context);
        const certificates = registerGeneratedCertificates(context);
        const generated = { credentials, recovery, nonce, certificates };

        // The stages are described in resources/shared/context.ts.
        const { prepared, ...members } = registerPrerequisites(context, generated);
        const endpoints = registerEndpoints(context, { prepared });
        const clients = registerClients(context, endpoints, certificates);
        const { backupPrepared, storeChecked, backedUp, restorable } = registerBackups(
            context,
            token,
            clients,
            { prepared },
            (): After<"rolledOut"> => ({ rolledOut }),
        );
        const secretChecked = registerSecretCheck(context, { prepared });
        const storageChecked = registerStorageMigration(context, token, members.request, {
            prepared,
            backedUp,
            secretChecked,
        });
        const statefulSet = registerStatefulSet(context, generated, members, {
            prepared,
            backedUp,
            secretChecked,
            storageChecked,
        });
        const applied = [pulumi.output(resumption.removeUndesired(statefulSet).then(() => statefulSet))];
        const restored = registerRestore(context, token, recovery, clients, { applied, backupPrepared });
        const { rolledOut, version, losses } = registerRollout(
            context,
            { ...generated, ...members, statefulSet, clients },
            { applied, restorable, restored },
        );
        const { delivered, expiries: ofClients } = clients.registerSecrets({ rolledOut });
        const expiries = registerExpiries(context, certificates, ofClients, { rolledOut, delivered });
        registerBackupSchedule(context, token, { rolledOut, backupPrepared, storeChecked });
        registerDefragmentation(context, token, { rolledOut });
        registerReplacement(context, token, { rolledOut });
        registerMonitoring(context, expiries, { rolledOut, delivered });
        const pending = Promise.all([
            resumption.settled(),
            preview.announce({ losses, recovery }),
            newStack.warnIfExisting(),
        ]);
        const afterAll = children.finish(
            context,
            pending.then(() => Promise.all(delivered)),
        );

        const outputs: Omit<EtcdCluster, keyof pulumi.ComponentResource> = {
            ...endpoints,
            caCert: pulumi.output(certificates?.ca),
            clients: clients.outputs(afterAll),
            clientService: afterAll(namesOf(options.name).clientService),
            rootPasswordSecret: pulumi.output(rootPasswordSecretName(options)),
            rootPassword: pulumi.output(credentials.rootPassword),
            initialClusterToken: token,
            version,
            backups: pulumi.output(options.layout.backup && resolved(options, ["backup"], backupLocation)),
            statefulSet: statefulSet.metadata.name,
            namespace: pulumi.output(input(options, "namespace")),
        };
        Object.assign(this, outputs);
        this.registerOutputs(outputs);
    }
}
