/**
 * The public arguments of EtcdCluster, one file per topic. config/settings/ has the defaults and checks for the same arguments, in the
 * same order.
 */
import type { BackupArgs } from "./backup/args";
import type { ClientArgs } from "./clients/args";
import type { CredentialArgs } from "./credentials/args";
import type { EtcdServerArgs } from "./server/args";
import type { ImageArgs } from "./images/args";
import type { MemberArgs } from "./members/args";
import type { MigrationArgs } from "./adoption/args";
import type { MonitoringArgs } from "./monitoring/args";
import type { NetworkArgs } from "./network/args";
import type { EtcdPod, PodArgs } from "./pods/args";
import type { RecoveryArgs } from "./recovery/args";
import type { StorageArgs } from "./storage/args";
import type { TlsArgs } from "./tls/args";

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
} from "./backup/args";
export { EtcdClientLogin, EtcdRights, type EtcdClientAccess, type EtcdClient } from "./clients/args";
export { EtcdAuthTokenType } from "./credentials/args";
export { type EtcdResources, EtcdAffinity } from "./members/args";
export { type EtcdMonitoring } from "./monitoring/args";
export { ClientServiceType, Egress, type EtcdMemberServices } from "./network/args";
export { EtcdPodSecurity, type EtcdPod } from "./pods/args";
export { EtcdTls, EtcdTlsStage, type EtcdTlsMigration } from "./tls/args";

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
