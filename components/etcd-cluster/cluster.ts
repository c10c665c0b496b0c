/** EtcdCluster: the table of contents. What each object holds is in manifests/, what the pods do in scripts/. */
import * as k8s from "@pulumi/kubernetes";
import * as pulumi from "@pulumi/pulumi";

import { account } from "./shared/service-account";
import type { EtcdClusterArgs } from "./args";
import { backupLocation, backups, broughtBack } from "./backup";
import { frozenInputs, refuseFrozenChanges, refuseProblems } from "./config/guards/immutable";
import { rolledOut } from "./rollout/running-version";
import { format1ClusterStateOptions } from "./compat/format-1";
import { clients } from "./clients";
import { credentials, recoveryAsked } from "./members/credentials";
import { externalEndpoint, memberEndpoints } from "./members/endpoints";
import { hasLater } from "./util/unresolved";
import { claimVerbs, memberAccess, rolloutAccess } from "./shared/rbac";
import { disruptionBudget } from "./members/disruption-budget";
import { marker, WRITTEN_BY_PODS } from "./members/cluster-state";
import { egressPolicy, networkPolicy } from "./members/network-policy";
import { recoveryRequest } from "./members/request";
import { rollout } from "./rollout/job";
import { registerScripts, scriptsFor } from "./shared/scripts";
import { jwtKeySecret, rootPasswordSecret, tlsSecret } from "./shared/secret";
import { clientService, headlessService } from "./members/services";
import { podTemplate, statefulSet } from "./members/stateful-set";
import { monitoring } from "./monitoring";
import { clusterUrl, jwtKeyName, memberUrl, namesOf, schemeOf, tlsName } from "./names";
import { withProtection } from "./shared/protection";
import { issuedCertificate } from "./tls";
import { generatedCertificates } from "./tls/generated-certificates";
import { upkeep } from "./defrag";
import { validated } from "./config/validation/validate";
import { warningsOf } from "./config/validation/warnings";
import { volumeSize } from "./members/volume-size";

/** Not that of the package, etcd-cluster: a stack could go on to another type by an alias, but never back to a program of before. */
const TYPE = "etcd:index:EtcdCluster";

/**
 * A highly available etcd cluster: Services, StatefulSet with its scripts, marker, access, disruption budget, network policies, and a
 * generated root password. Errors: one `pulumi.RunError` at preview that lists every bad argument.
 */
export class EtcdCluster extends pulumi.ComponentResource {
    /** Client URL inside the Kubernetes cluster, balanced over Ready members. */
    public readonly endpoint: pulumi.Output<string>;
    /** Client URL of each member, by ordinal, for clients that balance by themselves. */
    public readonly endpoints: pulumi.Output<string[]>;
    /**
     * The CAs to verify members by (PEM, one after the other), with `tls: generated`; else undefined: they are in the Secret, beside a
     * key that is none of ours.
     */
    public readonly caCert: pulumi.Output<string | undefined>;
    /** NodePort: `https://<externalHost>:<port>` (`http` with `tls: off`), or just the port. LoadBalancer: its URL. ClusterIP: undefined. */
    public readonly externalEndpoint: pulumi.Output<string | undefined>;
    /** The same for each member, by ordinal, with `memberServices`; else empty. */
    public readonly externalEndpoints: pulumi.Output<string[]>;
    /** Name of the Secret with the password of user root, key `password`: the one of `rootPasswordSecret`, or one of the cluster's own. */
    public readonly rootPasswordSecret: pulumi.Output<string>;
    /** The password of user root, a Pulumi secret; undefined with `rootPasswordSecret`, of which nothing is read. */
    public readonly rootPassword: pulumi.Output<string | undefined>;
    /** Identity of the data on the volumes; keep it with the password if volumes may outlive the stack. */
    public readonly initialClusterToken: pulumi.Output<string>;
    /** The etcd version that all members run: known when the rollout has ended, and only if it ended well. */
    public readonly version: pulumi.Output<string>;
    /**
     * Where backups are kept; undefined without `backup`. Not the newest one: an output is as old as the last `pulumi up`, and backups are made
     * meanwhile.
     */
    public readonly backups: pulumi.Output<string | undefined>;
    /** Name of the StatefulSet. */
    public readonly statefulSet: pulumi.Output<string>;
    /** Namespace of all objects. */
    public readonly namespace: pulumi.Output<string>;

    // Pulumi's schema inference has no words for a pod; `EtcdCluster` of ../index.ts has.
    // eslint-disable-next-line @typescript-eslint/no-explicit-any
    constructor(name: string, args: EtcdClusterArgs<any> = {}, opts: pulumi.ComponentResourceOptions = {}) {
        const options = validated(args);
        const { namespace } = options;
        let before: Record<string, unknown> | undefined;
        const hook = refuseFrozenChanges(name, (oldInputs) => (before = oldInputs));
        const later = hasLater(args) ? [refuseProblems(name)] : [];
        const hooks = { beforeCreate: later, beforeUpdate: [...later, hook] };
        super(TYPE, name, frozenInputs(args, options), withProtection(TYPE, withHooks(opts, hooks)));

        warningsOf(options, args).forEach((warning) => void pulumi.log.warn(warning, this));
        const children = { parent: this };
        const names = namesOf(options.name);
        const secrets = credentials(name, args, options, this);
        const recovery = recoveryAsked(name, options, this);
        this.rootPassword = pulumi.output(secrets.rootPassword);
        this.initialClusterToken = secrets.initialClusterToken;
        const certificates = options.tls === "generated" ? generatedCertificates(name, options, this) : undefined;
        this.caCert = pulumi.output(certificates?.ca);

        // Only the hook sees what was there.
        const noted = registered(this).then(() => before);
        const size = volumeSize(name, options, noted, this);
        const claims = size.grown.apply(claimVerbs);

        const request = new k8s.core.v1.ConfigMap(`${name}-recovery`, recoveryRequest(options, recovery), children);
        const needs = [
            new k8s.core.v1.Service(`${name}-headless`, headlessService(options), children),
            ...(secrets.rootPassword
                ? [
                      new k8s.core.v1.Secret(
                          `${name}-root-password`,
                          rootPasswordSecret(options, secrets.rootPassword, secrets.previousRootPassword),
                          children,
                      ),
                  ]
                : []),
            // The engine deletes the one before it last of all, when the rollout has ended well.
            registerScripts(name, options, "member", this),
            // Likewise.
            new k8s.core.v1.Secret(
                jwtKeyName(name, options.jwtKeyGeneration),
                jwtKeySecret(options, secrets.jwtKey),
                children,
            ),
            ...(certificates
                ? [
                      // Likewise, and with it the CAs that are no longer in the list.
                      new k8s.core.v1.Secret(
                          tlsName(name, options.tlsCaGenerations),
                          tlsSecret(options, certificates),
                          children,
                      ),
                  ]
                : []),
            ...(options.tls === "cert-manager" ? [issuedCertificate(name, options, this)] : []),
            noted.then(
                (last) =>
                    new k8s.core.v1.ConfigMap(`${name}-formation`, marker(options), {
                        ...children,
                        ...WRITTEN_BY_PODS,
                        ...format1ClusterStateOptions(last),
                    }),
            ),
            request,
            ...account(name, memberAccess(options, claims), children),
            new k8s.networking.v1.NetworkPolicy(name, networkPolicy(options), children),
            ...(options.egress === "restricted"
                ? [new k8s.networking.v1.NetworkPolicy(`${name}-egress`, egressPolicy(options), children)]
                : []),
            new k8s.policy.v1.PodDisruptionBudget(name, disruptionBudget(options), children),
        ];
        // Behind what pods need: a LoadBalancer is waited for, and is not to be paid for when there will be no pods.
        const client = new k8s.core.v1.Service(`${name}-client`, clientService(options), {
            ...children,
            dependsOn: needs,
        });
        this.externalEndpoints = memberEndpoints(name, options, { ...children, dependsOn: needs });
        const scheme = schemeOf(options.tls);
        const ordinals = Array.from({ length: options.replicas }, (_, ordinal) => ordinal);
        const place = pulumi.all([namespace, options.clusterDomain]);
        this.endpoint = place.apply((where) => clusterUrl(scheme, options.name, ...where));
        this.endpoints = place.apply((where) =>
            ordinals.map((ordinal) => memberUrl(scheme, options.name, ordinal, ...where)),
        );

        // Made last and deleted first: what a pod needs must outlive it.
        const template = podTemplate(options, scriptsFor("member"), secrets.initialClusterToken, certificates?.ca);
        const backupScripts = options.backup ? [registerScripts(name, options, "backup", this)] : [];
        const gate = backups(name, options, secrets.initialClusterToken, {
            ...children,
            dependsOn: [...needs, ...backupScripts],
        });
        upkeep(name, options, secrets.initialClusterToken, { ...children, dependsOn: needs });
        const set = new k8s.apps.v1.StatefulSet(name, statefulSet(options, template, size), {
            ...children,
            // With `--target` nobody refuses what cannot be changed: to replace it fails then, and no pod is lost.
            deleteBeforeReplace: false,
            dependsOn: [...needs, ...gate],
        });
        // Before the rollout, which would only find that there is nothing to recover from.
        const restored = broughtBack(name, options, secrets.initialClusterToken, recovery, {
            ...children,
            dependsOn: [set, ...backupScripts],
        });
        // Ends when the wanted members, and no others, run the template and are Ready, and with it `pulumi up`.
        const { acceptVolumes } = options;
        const { generation } = set.metadata;
        const { rotation } = secrets;
        const { clients: users } = options;
        const occasion = {
            generation,
            request: request.metadata.resourceVersion,
            recovery,
            acceptVolumes,
            storageSize: size.grown,
            rotation,
            clients: users,
        };
        const applications = clients(name, options, this, certificates, this);
        const job = new k8s.batch.v1.Job(
            `${name}-rollout`,
            rollout(options, scriptsFor("rollout"), secrets.initialClusterToken, occasion),
            {
                ...children,
                dependsOn: [
                    set,
                    ...restored,
                    ...applications.list,
                    registerScripts(name, options, "rollout", this),
                    ...account(`${name}-rollout`, rolloutAccess(options, claims), children),
                ],
            },
        );

        applications.after(job);
        if (options.monitoring) {
            monitoring(name, options, certificates?.ends, job, this);
        }

        this.version = rolledOut(job, options);
        this.backups = pulumi.output(backupLocation(options));
        this.statefulSet = set.metadata.name;
        this.namespace = pulumi.output(namespace);
        this.externalEndpoint = externalEndpoint(options, client);
        this.rootPasswordSecret = pulumi.output(options.rootPasswordSecret ?? names.rootPasswordSecret);
        this.registerOutputs({
            endpoint: this.endpoint,
            endpoints: this.endpoints,
            externalEndpoint: this.externalEndpoint,
            externalEndpoints: this.externalEndpoints,
            caCert: this.caCert,
            rootPasswordSecret: this.rootPasswordSecret,
            rootPassword: this.rootPassword,
            initialClusterToken: this.initialClusterToken,
            version: this.version,
            backups: this.backups,
            statefulSet: this.statefulSet,
            namespace: this.namespace,
        });
    }
}

/** Resolves when the engine has taken the component up, and its hooks have run. A promise, for an output would depend on all its children. */
const registered = (component: pulumi.Resource) => new Promise<void>((resolve) => component.urn.apply(() => resolve()));

/** The caller's options with our hooks beside theirs. */
function withHooks(
    opts: pulumi.ComponentResourceOptions,
    ours: Record<"beforeCreate" | "beforeUpdate", pulumi.ResourceHook[]>,
): pulumi.ComponentResourceOptions {
    const beforeCreate = [...(opts.hooks?.beforeCreate ?? []), ...ours.beforeCreate];
    const beforeUpdate = [...(opts.hooks?.beforeUpdate ?? []), ...ours.beforeUpdate];
    return { ...opts, hooks: { ...opts.hooks, beforeCreate, beforeUpdate } };
}
