/** The programs that the local Kubernetes cluster needs. */
import { resolveBusybox } from "./busybox";
import { resolveTools } from "./index";
import { systemTools } from "./packages";

const SYSTEM = ["containerd", "ctr", "containerd-shim-runc-v2", "runc", "bridge", "catatonit"];
const NETWORK = ["nft", "iptables", "conntrack", "ip", "nsenter"];
const STORAGE = ["mkfs.xfs", "xfs_growfs", "losetup"];
/** The cluster cannot pull images, so those for backups and for the tutorial's S3 server are assembled from rclone and versitygw. */
const BUILT = ["etcd", "etcdctl", "etcdutl", "kubernetes", "coredns", "volume-driver", "rclone", "versitygw"];

/** Returns absolute paths by program name. */
export async function clusterTools(): Promise<Record<string, string>> {
    return {
        ...(await systemTools([...SYSTEM, ...NETWORK, ...STORAGE])),
        ...(await resolveBusybox()),
        ...(await resolveTools(BUILT)),
        node: process.execPath,
    };
}
