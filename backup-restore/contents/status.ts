/** What only a running archiver knows about the archive. */
import type { Contents } from "../catalogue/histories";
import type { ArchiveStatus } from "../contract";
import { SECOND, statusPort } from "../support";

/** In the archiver's pod, adds its position to a listing. The status is read first, so the listing has all that it reports. */
export async function withStatus<T extends { histories: Contents[] }>(list: () => Promise<T>): Promise<T> {
    // Only the archiver's container has this variable.
    const current = process.env.WINDOW_SECONDS ? await fetchPosition().catch(() => undefined) : undefined;
    const listed = await list();
    listed.histories.filter(({ id }) => id === current?.history).forEach((history) => (history.current = current));
    return listed;
}

async function fetchPosition(): Promise<ArchiveStatus["current"]> {
    const response = await fetch(`http://127.0.0.1:${statusPort()}/status`, {
        signal: AbortSignal.timeout(10 * SECOND),
    });
    return ((await response.json()) as ArchiveStatus).current;
}
