/** The public arguments of EtcdCluster. Each feature declares its own in args.ts, beside their defaults and checks in settings.ts. */
import type { AdoptionArgs } from "./adoption";
import type { BackupArgs } from "./backup";
import type { ClientArgs } from "./clients";
import type { CredentialArgs } from "./credentials";
import type { DefragmentationArgs } from "./defrag";
import type { ImageArgs } from "./images";
import type { MemberArgs } from "./members";
import type { MonitoringArgs } from "./monitoring";
import type { NetworkArgs } from "./network";
import type { EtcdPod, PodArgs } from "./pods";
import type { PreflightArgs } from "./preflight";
import type { RecoveryArgs } from "./recovery";
import type { ReplacementArgs } from "./replace";
import type { EtcdServerArgs } from "./server";
import type { StorageArgs } from "./storage";
import type { TlsArgs } from "./tls";

export * from "./adoption";
export * from "./backup";
export * from "./clients";
export * from "./credentials";
export * from "./defrag";
export * from "./images";
export * from "./members";
export * from "./monitoring";
export * from "./network";
export * from "./pods";
export * from "./preflight";
export * from "./recovery";
export * from "./replace";
export * from "./server";
export * from "./storage";
export * from "./tls";

/**
 * Arguments of {@link EtcdCluster}. Invalid values are refused at preview, all in one error. Any value may be an Output,
 * unless it decides which resources exist. If the preview does not know a value, `pulumi up` validates it before creating any of
 * the cluster's objects.
 *
 * A change that "is refused" fails at preview, because it would delete the StatefulSet of a running cluster or leave etcd out of
 * step with its Secrets.
 *
 * Do not set the type parameter `Pod`. It exists because Pulumi's schema inference cannot express the Kubernetes SDK's PodSpec.
 */
export interface EtcdClusterArgs<Pod = EtcdPod>
    extends
        MemberArgs,
        ImageArgs,
        EtcdServerArgs,
        PodArgs<Pod>,
        PreflightArgs,
        StorageArgs,
        DefragmentationArgs,
        ReplacementArgs,
        NetworkArgs,
        CredentialArgs,
        ClientArgs,
        TlsArgs,
        RecoveryArgs,
        AdoptionArgs,
        BackupArgs,
        MonitoringArgs {}
