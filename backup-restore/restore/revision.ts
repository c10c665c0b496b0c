/** Where the revisions begin after a restore. `snapshot_revision_bump` in scripts/lib/snapshot.sh does the same for a recovery, and explains the figures. */

const EPOCH_SECONDS = Date.UTC(2026) / 1000;
const REVISIONS_PER_SECOND = 50_000;
const FALLBACK = 1e9;

export function computeRevisionBump(revision: number, wasHigh = false, now = Date.now()): number {
    const seconds = Math.floor(now / 1000);
    const low = (seconds - EPOCH_SECONDS) * REVISIONS_PER_SECOND - revision;
    const bump = low < 1 || wasHigh ? seconds * 1e6 - revision : low;
    return bump < 1 ? FALLBACK : bump;
}
