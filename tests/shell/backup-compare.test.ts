// Whether a restored etcd holds what the members hold, by hashes that are made up. The snapshot ends at revision 50.
import assert from "assert";

import { client, Shell, voter } from "../support/shell/functions";

/** Answers of an etcd, as code. */
const holds = (hash: number, compacted = 10, newest = 60) =>
    `echo '[{"HashKV":{"header":{"revision":${newest}},"hash":${hash},"compact_revision":${compacted}}}]'`;
const refuses = (error: string) => `CTL_ERROR='${error}'; return 1`;
const counts = (keys: number) => `echo '"Count" : ${keys}'`;
const [SAME, OTHER, AWAY] = [holds(7), holds(8), refuses("away")];

/** Runs code whose questions get these answers, one after the other. `asked` has "ENDPOINT COMMAND". */
function answered(answers: string[], code: string, list: string[] = []) {
    const shell = new Shell(["job/query", "backup/lib/compare"]).has("data/count", "0");
    const { out, said } = shell.run(
        `OWN=own REVISION=50
        facts_get() { echo 50; }
        log() { echo "$*" >&2; }
        query_etcd() {
            local count
            shift
            echo "$*" >>"$DATA_ROOT/asked"
            read -r count <"$DATA_ROOT/count"
            echo $((count + 1)) >"$DATA_ROOT/count"
            case $count in
                ${answers.map((answer, i) => `${i}) ${answer} ;;`).join("\n")}
                *) ${AWAY} ;;
            esac
        }
        ${code}`,
        list,
    );
    return { told: out.join(), said, asked: shell.file("data/asked")?.split("\n") ?? [] };
}

describe("the revision at which a backup is compared", () => {
    const revision = (answer: string) =>
        answered(
            [answer],
            'if compare_read_revision; then echo "$REVISION, from $COMPACTED"; else echo "$CTL_ERROR"; fi',
        ).told;

    it("is that of the snapshot, or where its history begins if that is later", () => {
        assert.equal(revision(holds(7, 10)), "50, from 10");
        assert.equal(revision(holds(7, 55)), "55, from 55");
        assert.equal(revision(holds(7, -1)), "50, from 0");
    });

    it("is not known without a hash of the restored etcd", () => {
        assert.equal(revision(AWAY), "away");
        assert.equal(revision("echo '[]'"), "its answer has no hash");
    });
});

describe("a restored etcd that does not tell its hash", () => {
    it("is compared with nobody", () => {
        const { told, asked } = answered([AWAY, SAME], 'compare_hashes || echo "$CAUSE: $WHY"', [voter(0)]);
        assert.equal(told, "restore: the restored etcd does not tell its hash: away");
        assert.equal(asked.length, 1);
    });
});

describe("the hash of a member", () => {
    /** What is taken for it where the restored etcd has compacted at 50, and the revisions that were asked for. */
    function read(...answers: string[]) {
        const { told, asked } = answered(
            answers,
            'if compare_read_member_hash url 50; then echo "$HASH"; else echo "$CTL_ERROR"; fi',
        );
        return `${told} after ${asked.map((line) => /--rev=(\d+)/.exec(line)?.[1]).join()}`;
    }
    const KEPT = holds(1, 10, 50);

    it("is asked for once when it has forgotten the same, or has gone on", () => {
        assert.equal(read(holds(1, 50, 50)), "1 after 50");
        assert.equal(read(holds(1, 10, 51)), "1 after 50");
    });

    it("is asked for again, as its newest, when it may be one of before a compaction", () => {
        assert.equal(read(KEPT, holds(2, 50, 50)), "2 after 50,0");
        assert.equal(read(KEPT, AWAY), "away after 50,0");
    });

    it("is not that of a later revision when somebody wrote in between", () => {
        assert.equal(read(KEPT, holds(2, 50, 51), holds(1, 10, 51)), "1 after 50,0,50");
    });
});

describe("a restored etcd that is compared with the members", () => {
    const compared = (members: string[], ...later: string[]) =>
        answered(
            [SAME, ...members, ...later],
            'if compare_hashes; then echo "$AGREED of $ANSWERED hold $HASH from $COMPACTED"; else echo "$CAUSE: $WHY"; fi',
            members.map((_, i) => voter(i)),
        );
    const besideHashes = (asked: string[]) => asked.filter((line) => !line.includes("hashkv"));
    const differs = (of: number) =>
        `hash: the restored etcd holds something else than the members at revision 50: hash 7, and 1 of ${of} that answered agree`;

    it("is proven without a word when all agree", () => {
        const { told, said } = compared([SAME, SAME, SAME]);
        assert.deepEqual([told, said], ["3 of 3 hold 7 from 10", ""]);
    });

    it("is proven by most, with a warning about the one that differs", () => {
        const { told, said } = compared([SAME, SAME, OTHER]);
        assert.equal(told, "2 of 3 hold 7 from 10");
        assert.equal(
            said,
            `WARNING: ${client(2)} holds something else than the others at revision 50; see docs/operations.md\n`,
        );
    });

    it("is proven while a quorum answers, and not by fewer", () => {
        assert.equal(compared([SAME, AWAY, SAME]).told, "2 of 2 hold 7 from 10");
        assert.equal(compared([SAME, AWAY, SAME, AWAY]).told, "no-quorum: only 2 of 4 voters tell their hash");
    });

    it("is not proven by half of those that answer, and it is told how many keys either side has", () => {
        const { told } = compared([SAME, OTHER, AWAY], counts(30), counts(31));
        assert.equal(told, `${differs(2)}; it has 30 keys, ${client(1)} has 31`);
    });

    it("is refused without numbers of keys when either side fails to count", () => {
        assert.equal(compared([SAME, OTHER, OTHER], AWAY, counts(31)).told, differs(3));
        assert.equal(compared([SAME, OTHER, OTHER], counts(30), `${counts(3)}; ${AWAY}`).told, differs(3));
    });

    it("forgets as much as they have forgotten since, for the next try", () => {
        const { told, asked } = compared([holds(8, 20)], ":");
        assert.equal(told, "compacted: the members have compacted at 20, and the restored etcd at 10");
        assert.deepEqual(besideHashes(asked), ["own compact --physical 20"]);
    });

    it("is not taken for wrong when they tell a hash of before their compaction", () => {
        const { told, asked } = compared([holds(8, 5)]);
        assert.match(told, /^compacted: the snapshot ends at revision 50, .* The next one can be compared$/);
        assert.deepEqual(besideHashes(asked), []);
    });

    it("is not taken for wrong when they have forgotten its revision", () => {
        const { told } = compared([refuses("mvcc: required revision has been compacted")]);
        assert.match(told, /^compacted: the members have compacted beyond revision 50 while this backup was made/);
    });
});
