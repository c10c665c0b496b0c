/** The public arguments of EtcdCluster. Each feature declares its own in args.ts, beside their defaults and checks in settings.ts. */
import type { AdoptionArgs } from "./adoption/args";
import type { BackupArgs } from "./backup/args";
import type { ClientArgs } from "./clients/args";
import type { CredentialArgs } from "./credentials/args";
import type { DefragmentationArgs } from "./defrag/args";
import type { ImageArgs } from "./images/args";
import type { MemberArgs } from "./members/args";
import type { MonitoringArgs } from "./monitoring/args";
import type { NetworkArgs } from "./network/args";
import type { EtcdPod, PodArgs } from "./pods/args";
import type { PreflightArgs } from "./preflight/args";
import type { RecoveryArgs } from "./recovery/args";
import type { ReplacementArgs } from "./replace/args";
import type { EtcdServerArgs } from "./server/args";
import type { StorageArgs } from "./storage/args";
import type { TlsArgs } from "./tls/args";

export * from "./adoption/args";
export * from "./backup/args";
export * from "./clients/args";
export * from "./credentials/args";
export * from "./defrag/args";
export * from "./images/args";
export * from "./members/args";
export * from "./monitoring/args";
export * from "./network/args";
export * from "./pods/args";
export * from "./preflight/args";
export * from "./recovery/args";
export * from "./replace/args";
export * from "./server/args";
export * from "./storage/args";
export * from "./tls/args";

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
