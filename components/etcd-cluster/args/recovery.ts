// Disaster recovery.

export interface RecoveryArgs {
    /**
     * One-shot: quorum is lost for good, and the ordinal named here, whose data survived, goes on alone; the others join it
     * anew with empty disks. Refused while a quorum lives. Take it out again afterwards; set once more, it is a new request.
     * Changing it restarts nobody but the member that it names.
     * @default none
     */
    recoverFrom?: number;
    /**
     * With `recoverFrom`: what the cluster is to go on from instead of that ordinal's own data. `backup:latest` is the newest proven
     * backup in the store of `backup`, `backup:2026-11-27T03:00:00Z` the newest one of that time or before (UTC), `backup:NAME` the one of
     * that name; anything else is the name of a snapshot in the root of the ordinal's volume. Another text is another request.
     * Changing it restarts nobody but the member that `recoverFrom` names.
     * @default none
     */
    recoverSnapshot?: string;
    /**
     * One-shot: the volumes were put back from older copies on purpose, all of them, and members are held for that; they start on them as
     * they are. Any word, a date say. One that was there before a member was held counts for nothing: give another one. What was
     * acknowledged after the copies were made is lost. Not needed while a quorum lives: such a member is replaced.
     * Changing it restarts nobody but members that are held.
     * @default none
     */
    acceptVolumes?: string;
}
