/** Groups of related actions. Each episode favours one group, because bugs appear where related actions interact. */

export const TOPICS: readonly (readonly string[])[] = [
    // Scaling while some members cannot join or leave.
    ["scale", "lose-node", "delete", "api-refuses", "freeze", "recreate-set"],
    // Volumes.
    ["lose-disk", "spoil-disk", "force-delete", "kill-etcd", "scale"],
    // The cluster state, and how far pods trust it.
    ["remake-marker", "edit-marker", "restore-marker", "lose-disk", "force-delete", "delete", "kill-etcd"],
    // Quorum loss and recovery.
    ["freeze", "lose-node", "recover", "thaw", "schedule"],
    // Destroying and recreating the stack.
    ["destroy-and-up", "recover", "scale", "lose-node", "restore-marker"],
    // Volume rollbacks.
    ["roll-back-disks", "lose-node", "schedule", "kill-etcd", "accept-volumes"],
    // The environment.
    ["api", "names", "names-denied", "clock", "rollout", "rotate-password", "scale", "lose-disk"],
];
