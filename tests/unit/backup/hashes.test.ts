// How many members must have the hash of a restored copy, as a backup and the archiver decide it.
import assert from "node:assert/strict";
import { mock } from "node:test";

import type { History } from "../../../backup-restore/catalogue/histories";
import { Damage } from "../../../backup-restore/contents/segments";
import { Connection } from "../../../etcd-client/connection";
import { compareWithVoters } from "../../../backup-restore/record/verifier";
import type { Replayer } from "../../../backup-restore/replay/replayer";
import * as hashes from "../../../backup-restore/etcd/hashes";
import { fetchVoterUrls } from "../../../backup-restore/etcd/members";
import type { Failure } from "../../../backup-restore/support";

type Verdict = "verified" | "differs" | "unknown";

/**
 * One letter for each member: a voter whose hash matches (M), differs (D) or cannot be read (-), or a learner whose hash
 * matches (m) or differs (d).
 *
 * - `backup`: a majority of the voters must answer, and a majority of the answers decides. A backup has three tries before its
 *   snapshot is discarded, so it decides on the answers that it has. "Differs" only fails that run.
 * - `archiver`: either verdict takes a majority of all voters. The archiver keeps its segments and compares again, so it can
 *   wait for more answers. It abandons the history if the hash differs twice.
 */
const CASES: [members: string, backup: Verdict, archiver: Verdict][] = [
    ["M", "verified", "verified"],
    ["D", "differs", "differs"],
    ["-", "unknown", "unknown"],
    ["MM", "verified", "verified"],
    ["M-", "unknown", "unknown"],
    ["MD", "differs", "unknown"],
    ["MMM", "verified", "verified"],
    ["DMM", "verified", "verified"],
    ["-MM", "verified", "verified"],
    ["M--", "unknown", "unknown"],
    ["D--", "unknown", "unknown"],
    ["MD-", "differs", "unknown"],
    ["MDD", "differs", "differs"],
    ["-DD", "differs", "differs"],
    ["Md", "verified", "verified"],
    ["mmMDD", "differs", "differs"],
    ["MM--", "unknown", "unknown"],
    ["MMD-", "verified", "unknown"],
    ["MMDD", "differs", "unknown"],
    ["DDMMM", "verified", "verified"],
    ["--MMM", "verified", "verified"],
    ["MMD--", "verified", "unknown"],
    ["MDD--", "differs", "unknown"],
    ["MMDDD", "differs", "differs"],
];

const REVISION = 50;
const OWN_HASH = 7;
const HASHES: Record<string, number | undefined> = { M: OWN_HASH, D: 8 };

interface Member {
    url: string;
    isLearner: boolean;
    hash?: number;
}

async function decideInBackup(members: Member[]): Promise<string> {
    const etcd = stubEtcd(members, OWN_HASH);
    const own = { hash: OWN_HASH, revision: REVISION, compactRevision: 0 };
    return hashes.compareWithVoters(etcd, own, await fetchVoterUrls(etcd)).then(
        () => "verified",
        ({ code }: Failure) => ({ hash: "differs", "no-quorum": "unknown" })[code] ?? code,
    );
}

/** Every etcd lists the members, also one whose hash cannot be read. */
function stubEtcd(members: Member[], hash?: number): Connection {
    const call = async (method: string) => {
        if (method === "Cluster/MemberList") {
            return { members: members.map(({ url, isLearner }) => ({ name: url, isLearner, clientUrls: [url] })) };
        }
        if (hash === undefined) {
            throw new Error("unreachable");
        }
        return { hash, compactRevision: -1, header: { revision: 60 } };
    };
    return { call, position: async () => ({ clusterId: "a1", revision: 60 }), close() {} } as unknown as Connection;
}

async function decideInArchiver(): Promise<string> {
    const replayer = { revision: REVISION, compact() {}, checkRevision() {} } as unknown as Replayer;
    try {
        await compareWithVoters(stubEtcd([], OWN_HASH), replayer, { clusterId: "a1" } as History);
        return "verified";
    } catch (error) {
        const { message } = error as Error;
        const isUnknown = /^unreachable$|differ from each other/.test(message);
        return error instanceof Damage ? "differs" : isUnknown ? "unknown" : message;
    }
}

describe("the comparison of a restored copy with the members", () => {
    const environment = process.env;

    before(() => {
        const hosts = { SET_NAME: "set", SERVICE_NAME: "svc", POD_NAMESPACE: "default", MAX_REPLICAS: "9" };
        process.env = {
            ...environment,
            ...hosts,
            CLUSTER_DOMAIN: "cluster.local",
            SCHEME: "http",
            CLIENT_PORT: "2379",
        };
    });

    afterEach(() => mock.restoreAll());

    after(() => {
        process.env = environment;
    });

    for (const [letters, backup, archiver] of CASES) {
        it(`${letters} gives "${backup}" in a backup, and "${archiver}" in the archiver`, async () => {
            const members = [...letters].map((letter, ordinal) => ({
                url: `http://member-${ordinal}`,
                isLearner: /[md]/.test(letter),
                hash: HASHES[letter.toUpperCase()],
            }));
            mock.method(Connection, "open", async (url: string) =>
                stubEtcd(members, members.find((each) => each.url === url)?.hash),
            );
            mock.method(process.stderr, "write", () => true);
            assert.deepEqual(
                { backup: await decideInBackup(members), archiver: await decideInArchiver() },
                { backup, archiver },
            );
        });
    }
});
