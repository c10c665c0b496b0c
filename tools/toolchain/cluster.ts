/** All programs that a local Kubernetes is made of. */
import { resolveTools } from "./index";
import { systemTools } from "./packages";

const SYSTEM = ["containerd", "ctr", "containerd-shim-runc-v2", "runc", "bridge", "busybox", "catatonit"];
const NETWORK = ["nft", "iptables", "conntrack", "ip", "nsenter"];
const STORAGE = ["mkfs.xfs", "xfs_growfs", "losetup"];
/** rclone is the image that backups use: the cluster cannot pull any. */
const BUILT = ["etcd", "etcdctl", "etcdutl", "kubernetes", "coredns", "volume-driver", "rclone"];

/** Absolute paths by name. */
export async function clusterTools(): Promise<Record<string, string>> {
    return {
        ...(await systemTools([...SYSTEM, ...NETWORK, ...STORAGE])),
        ...(await resolveTools(BUILT)),
    };
}
