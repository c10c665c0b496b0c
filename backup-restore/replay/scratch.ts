/** The temporary etcd of a replay, which starts from a base. */
import { Connection } from "../../etcd-client/connection";
import { withSnapshot } from "../../etcd-client/snapshot-file";
import type { Backup } from "../catalogue/names";
import { withBase } from "../contents/base";
import { disarmAlarms } from "../etcd/alarms";
import { fetchAuthRevision } from "../etcd/logins";
import { ANY_AUTH_REVISION, createSigner, type Signer } from "../etcd/root-token";
import { readEtcdVersion, restoreSnapshot, TemporaryEtcd } from "../etcd/temporary";
import { errorMessage } from "../support";
import { Leases } from "./leases";
import { renewAllLeases } from "./renewal";

/**
 * etcd raises every TTL to one and a half election timeouts. `exact` keeps the TTLs. `patient` raises short ones, so that no lease
 * expires while etcd is busy with a large revision, but takes up to ten seconds to start.
 */
export type Mode = "exact" | "patient";
const ELECTION_TIMEOUTS: Record<Mode, number> = { exact: 1000, patient: 10_000 };
export const PATIENT_TTL = 15;

/** Turns a base into a data directory, and returns its leases. */
export const restoreBase = (base: Backup, target: string): Promise<Leases> =>
    withBase(base, async (file) => {
        await restoreSnapshot(file, target).catch((error: unknown) => {
            throw new Error(`cannot restore base ${base.name}: ${errorMessage(error)}`);
        });
        return withSnapshot(file, ({ leases }) => new Leases(leases));
    });

/** Runs `work` as root on a temporary etcd, and then stops etcd cleanly, so that it can restart from `directory`. */
export async function withScratch<T>(
    directory: string,
    mode: Mode,
    leases: Leases,
    work: (etcd: Connection) => Promise<T>,
): Promise<T> {
    const signer = createSigner(directory);
    await using temporary = await launch(directory, signer, mode);
    const { url, peerUrl } = temporary;
    const authRevision = await temporary.awaitAnswer(() => probeAuthRevision(url, signer));
    using etcd = await Connection.open(url, () => Promise.resolve(signer.sign(authRevision)));
    void renewAllLeases(etcd, peerUrl, () => Math.max(leases.shortestTtl, mode === "patient" ? PATIENT_TTL : 0));
    // A base may have been taken under alarm NOSPACE.
    await disarmAlarms(etcd);
    return await work(etcd);
}

function launch(directory: string, signer: Signer, mode: Mode): Promise<TemporaryEtcd> {
    const experimental = readEtcdVersion().startsWith("3.5.") ? "experimental-" : "";
    const flags = {
        "auth-token": signer.flag,
        "election-timeout": ELECTION_TIMEOUTS[mode],
        // One revision is one transaction, however large.
        "max-txn-ops": 100_000_000,
        "max-request-bytes": 1_500_000_000,
        "unsafe-no-fsync": true,
        // etcd keeps as many Raft entries in memory as these two flags add up to, and an entry may have 1.5 MB.
        "snapshot-count": 100,
        [`${experimental}snapshot-catchup-entries`]: 1,
        // etcd pauses after each compaction batch to serve clients, and the temporary etcd has no others.
        [`${experimental}compaction-batch-limit`]: 10_000,
        "max-snapshots": 1,
        "max-wals": 1,
    };
    // With more threads, half of a pipeline's requests would overtake another. etcd applies them on one thread anyway.
    return TemporaryEtcd.start(directory, flags, { GOMAXPROCS: "1" });
}

async function probeAuthRevision(url: string, signer: Signer): Promise<number> {
    const etcd = await Connection.open(url, () => Promise.resolve(signer.sign(ANY_AUTH_REVISION)));
    return fetchAuthRevision(etcd).finally(() => etcd.close());
}
