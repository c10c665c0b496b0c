export interface DefragmentationArgs {
    /**
     * Cron schedule in UTC for defragmentation, or `off`. A CronJob defragments only databases that are large and mostly unused,
     * or near their quota. It handles one member at a time and the leader last, after moving leadership, and does nothing while
     * the cluster is unhealthy. It also clears a NOSPACE alarm that old revisions caused.
     * Changing it restarts no members.
     * It cannot be an Output, because it decides whether the CronJob is created.
     * @default "off"
     */
    defragmentation?: string;
}
