// backup/lib/compare.sh, with stubbed hashes. The snapshot ends at revision 50.
import assert from "node:assert/strict";

import { client, Shell, voter } from "../support/shell/functions";

/** Shell code for one etcd response. */
const hashResponse = (hash: number, compacted = 10, newest = 60) =>
    `echo '[{"HashKV":{"header":{"revision":${newest}},"hash":${hash},"compact_revision":${compacted}}}]'`;
const refuses = (error: string) => `CTL_ERROR='${error}'; return 1`;
const counts = (keys: number) => `echo '"Count" : ${keys}'`;
const [SAME, OTHER, UNREACHABLE] = [hashResponse(7), hashResponse(8), refuses("unreachable")];

/** Runs code whose etcd requests get these answers in order. `requests` lists them as "ENDPOINT COMMAND". */
function answered(answers: string[], code: string, list: string[] = []) {
    const shell = new Shell(["job/json", "job/query", "backup/lib/compare"]).has("data/count", "0");
    const { out, said } = shell.run(
        `RESTORED_URL=restored REVISION=50
        facts_get() { echo 50; }
        log() { echo "$*" >&2; }
        query_etcd() {
            local count
            shift
            echo "$*" >>"$DATA_ROOT/requests"
            read -r count <"$DATA_ROOT/count"
            echo $((count + 1)) >"$DATA_ROOT/count"
            case $count in
                ${answers.map((answer, i) => `${i}) ${answer} ;;`).join("\n")}
                *) ${UNREACHABLE} ;;
            esac
        }
        ${code}`,
        list,
    );
    return { output: out.join(), said, requests: shell.file("data/requests")?.split("\n") ?? [] };
}

describe("the revision at which a backup is compared", () => {
    const revision = (answer: string) =>
        answered(
            [answer],
            'if compare_read_revision; then echo "$REVISION, from $COMPACTED"; else echo "$CTL_ERROR"; fi',
        ).output;

    it("is the snapshot's revision, or the compaction revision if that is later", () => {
        assert.equal(revision(hashResponse(7, 10)), "50, from 10");
        assert.equal(revision(hashResponse(7, 55)), "55, from 55");
        assert.equal(revision(hashResponse(7, -1)), "50, from 0");
    });

    it("is unknown without a hash from the restored etcd", () => {
        assert.equal(revision(UNREACHABLE), "unreachable");
        assert.equal(revision("echo '[]'"), "the response has no hash");
    });
});

describe("the timeout for a hash", () => {
    const seconds = (bytes: number) =>
        answered(
            [],
            `facts_get() { echo ${bytes}; }; query_etcd() { echo "$1" >&2; return 1; }; compare_read_hash url 0 || true`,
        ).said;

    it("grows with the database, which a member may have to read from its disk", () => {
        assert.match(String(seconds(20_000)), /^120\b/);
        assert.match(String(seconds(8_000_000_000)), /^1120\b/);
    });
});

describe("a restored etcd that reports no hash", () => {
    it("is not compared with any member", () => {
        const { output, requests } = answered([UNREACHABLE, SAME], 'compare_hashes || echo "$CAUSE: $WHY"', [voter(0)]);
        assert.equal(output, "restore: cannot read the hash of the restored etcd: unreachable");
        assert.equal(requests.length, 1);
    });
});

describe("the hash of a member", () => {
    /** The hash that is used when the restored etcd compacted at 50, and the revisions that were requested. */
    function read(...answers: string[]) {
        const { output, requests } = answered(
            answers,
            'if compare_read_member_hash url 50; then echo "$HASH"; else echo "$CTL_ERROR"; fi',
        );
        return `${output} after ${requests.map((line) => /--rev=(\d+)/.exec(line)?.[1]).join()}`;
    }
    const CACHED = hashResponse(1, 10, 50);

    it("is requested once if the member compacted at the same revision or has newer writes", () => {
        assert.equal(read(hashResponse(1, 50, 50)), "1 after 50");
        assert.equal(read(hashResponse(1, 10, 51)), "1 after 50");
    });

    it("is requested again at the newest revision if it may predate a compaction", () => {
        assert.equal(read(CACHED, hashResponse(2, 50, 50)), "2 after 50,0");
        assert.equal(read(CACHED, UNREACHABLE), "unreachable after 50,0");
    });

    it("is not taken from a later revision if a client wrote between the requests", () => {
        assert.equal(read(CACHED, hashResponse(2, 50, 51), hashResponse(1, 10, 51)), "1 after 50,0,50");
    });
});

describe("comparing the restored etcd with the members", () => {
    const compared = (members: string[], ...later: string[]) =>
        answered(
            [SAME, ...members, ...later],
            'if compare_hashes; then echo "$AGREED of $ANSWERED hold $HASH from $COMPACTED"; else echo "$CAUSE: $WHY"; fi',
            members.map((_, i) => voter(i)),
        );
    const withoutHashkv = (requests: string[]) => requests.filter((line) => !line.includes("hashkv"));
    const differs = (of: number) =>
        `hash: the restored etcd differs from the members at revision 50: its hash 7 matches 1 of ${of} responses`;

    it("succeeds silently when all members agree", () => {
        const { output, said } = compared([SAME, SAME, SAME]);
        assert.deepEqual([output, said], ["3 of 3 hold 7 from 10", ""]);
    });

    it("succeeds when a majority agrees, and warns about the member that differs", () => {
        const { output, said } = compared([SAME, SAME, OTHER]);
        assert.equal(output, "2 of 3 hold 7 from 10");
        assert.equal(
            said,
            `WARNING: ${client(2)} differs from the other members at revision 50. See docs/troubleshooting.md, 'Alarm CORRUPT'.\n`,
        );
    });

    it("succeeds only if a quorum answers", () => {
        assert.equal(compared([SAME, UNREACHABLE, SAME]).output, "2 of 2 hold 7 from 10");
        assert.equal(
            compared([SAME, UNREACHABLE, SAME, UNREACHABLE]).output,
            "no-quorum: only 2 of 4 voters reported a hash",
        );
    });

    it("fails when only half of the answers agree, and reports both key counts", () => {
        const { output } = compared([SAME, OTHER, UNREACHABLE], counts(30), counts(31));
        assert.equal(output, `${differs(2)}; it has 30 keys, ${client(1)} has 31`);
    });

    it("fails without key counts when either side cannot count", () => {
        assert.equal(compared([SAME, OTHER, OTHER], UNREACHABLE, counts(31)).output, differs(3));
        assert.equal(compared([SAME, OTHER, OTHER], counts(30), `${counts(3)}; ${UNREACHABLE}`).output, differs(3));
    });

    it("compacts the restored etcd to match the members, for the next attempt", () => {
        const { output, requests } = compared([hashResponse(8, 20)], ":");
        assert.equal(output, "compacted: the members compacted at revision 20, but the restored etcd at 10");
        assert.deepEqual(withoutHashkv(requests), ["restored compact --physical 20"]);
    });

    it("reports no mismatch when the members return a hash that predates their compaction", () => {
        const { output, requests } = compared([hashResponse(8, 5)]);
        assert.match(output, /^compacted: the snapshot ends at revision 50, .* The next backup is not affected$/);
        assert.deepEqual(withoutHashkv(requests), []);
    });

    it("reports no mismatch when the members have compacted the snapshot's revision", () => {
        const { output } = compared([refuses("mvcc: required revision has been compacted")]);
        assert.match(output, /^compacted: the members compacted beyond revision 50 during the backup/);
    });
});
