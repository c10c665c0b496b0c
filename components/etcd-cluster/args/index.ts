/**
 * The public arguments of EtcdCluster, one file per topic. config/settings/ has the defaults and checks for the same arguments, in the
 * same order.
 */
import type { BackupArgs } from "./backup";
import type { ClientArgs } from "./clients";
import type { CredentialArgs } from "./credentials";
import type { EtcdServerArgs } from "./etcd";
import type { ImageArgs } from "./images";
import type { MemberArgs } from "./members";
import type { MigrationArgs } from "./migration";
import type { MonitoringArgs } from "./monitoring";
import type { NetworkArgs } from "./network";
import type { EtcdPod, PodArgs } from "./pods";
import type { RecoveryArgs } from "./recovery";
import type { StorageArgs } from "./storage";
import type { TlsArgs } from "./tls";

export {
    EtcdBackupBeforeChange,
    EtcdBackupCheck,
    EtcdBackupCompression,
    EtcdBackupRetention,
    type EtcdBackup,
    EtcdS3Addressing,
    EtcdS3Encryption,
    type EtcdBackupS3,
    type EtcdBackupAzure,
    type EtcdBackupGcs,
    type EtcdBackupKeep,
} from "./backup";
export { EtcdClientLogin, EtcdRights, type EtcdClientAccess, type EtcdClient } from "./clients";
export { EtcdAuthTokenType } from "./credentials";
export { type EtcdResources, EtcdAffinity } from "./members";
export { type EtcdMonitoring } from "./monitoring";
export { ClientServiceType, Egress, type EtcdMemberServices } from "./network";
export { EtcdPodSecurity, type EtcdPod } from "./pods";
export { EtcdTls, EtcdTlsStage, type EtcdTlsMigration } from "./tls";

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
        StorageArgs,
        NetworkArgs,
        CredentialArgs,
        ClientArgs,
        TlsArgs,
        RecoveryArgs,
        MigrationArgs,
        BackupArgs,
        MonitoringArgs {}
