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
    type EtcdBackup,
    EtcdS3Addressing,
    EtcdS3Encryption,
    type EtcdBackupS3,
    type EtcdBackupAzure,
    type EtcdBackupKeep,
} from "./backup";
export { EtcdClientLogin, EtcdRights, type EtcdClientAccess, type EtcdClient } from "./clients";
export { type EtcdResources, EtcdAffinity } from "./members";
export { type EtcdMonitoring } from "./monitoring";
export { ClientServiceType, Egress, type EtcdMemberServices } from "./network";
export { EtcdPodSecurity, type EtcdPod } from "./pods";
export { EtcdTls } from "./tls";

/**
 * Arguments of {@link EtcdCluster}. Plain values that are bad are refused at preview, all of them in one error. Those that are `Input` may
 * be outputs of other resources: what is known at preview is checked there, the rest in `pulumi up` before any object of the cluster is made. "Refused" below means that the change is refused at preview, because it would delete the
 * StatefulSet under a running cluster or leave etcd and its Secrets apart.
 *
 * `Pod` is the type of `pod` and nobody's to set: Pulumi's schema inference has no words for that of the Kubernetes SDK.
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
