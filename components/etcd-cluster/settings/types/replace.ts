export interface ReplacementArgs {
    /**
     * How long a member's node must be gone before a CronJob deletes that member's PVC and pod, such as `15m`, or `off`. The member
     * then joins again with a new volume. It does nothing unless all other members serve. Use it with local volumes. See
     * docs/operations.md, 'Replace lost members automatically'.
     * Changing it restarts no members.
     * It cannot be an Output, because it decides whether the CronJob is created.
     * @default "off"
     */
    replaceLostMemberAfter?: string;
}
