// backup/lib/writer.sh, as copy.sh uses it: only one cluster writes to a directory of a bucket.
import assert from "node:assert/strict";

import { CONTENT, COPY, DIRECTORY, rclone, SAVED, STEM, stemOf, step, stored } from "../support/shell/backup-step";

const ABANDONED = `${stemOf(20)}.db`;

/** A cluster: the CA of its API server, its namespace, and the UID of its results ConfigMap unless that is unreadable. */
interface Place {
    ca: string;
    namespace: string;
    uid?: string;
}
const ORIGINAL: Place = { ca: "first CA", namespace: "default", uid: "u1" };

function upload({ ca, namespace, uid }: Place, record?: string, faults = "") {
    const shell = step("backup/copy", SAVED).has("work/snapshot.db", CONTENT).has("ca.crt", ca);
    shell.with({ API_CA: `${shell.folder}/ca.crt`, POD_NAMESPACE: namespace, RESULTS_NAME: "results" });
    shell.has(`data/${DIRECTORY}/${ABANDONED}`);
    if (record) {
        shell.has(`data/${DIRECTORY}/writer`, record);
    }
    shell.run(`${rclone(`${faults}\n*/writer\\ *) if [ -e "$3" ]; then works "$@"; fi ;;`)}
        kube() { if [ "$1" = get ]; then ${uid ? `echo ConfigMap ${uid}` : "return 1"}; fi; }
        ${COPY}`);
    const snapshots = stored(shell).filter((name) => name !== "writer");
    return { snapshots, verdict: shell.file("verdict"), record: shell.file(`data/${DIRECTORY}/writer`) };
}

describe("a directory of a bucket that has a writer", () => {
    let record: string | undefined;
    before(() => void ({ record } = upload(ORIGINAL)));

    for (const [who, place] of Object.entries<Place>({
        "a copy in another Kubernetes cluster": { ...ORIGINAL, ca: "second CA", uid: "u2" },
        "a copy in another namespace": { ...ORIGINAL, namespace: "staging", uid: "u2" },
    })) {
        it(`is not changed by ${who}`, () => {
            const after = upload(place, record);
            assert.deepEqual([after.snapshots, after.record], [[ABANDONED], record]);
            assert.match(after.verdict!, /^shared: /);
        });
    }

    for (const [when, place] of Object.entries<Place>({
        "after a destroy that kept the volumes": { ...ORIGINAL, uid: "u2" },
        "after a rotation of the API server's CA": { ...ORIGINAL, ca: "second CA" },
        "while the API server is down": { ...ORIGINAL, uid: undefined },
    })) {
        it(`stays open to that writer ${when}, and its record follows`, () => {
            const after = upload(place, record);
            assert.deepEqual([after.snapshots, after.verdict], [[`${STEM}.db`], undefined]);
            assert.equal(after.record, upload(place).record);
        });
    }

    it("is not changed while the record cannot be read", () => {
        const { snapshots, verdict } = upload(ORIGINAL, record, "*/writer\\ *) denied ;;");
        assert.deepEqual(snapshots, [ABANDONED]);
        assert.match(verdict!, /^upload: cannot check who writes to .*: denied/);
    });

    it("takes a backup although the record cannot be overwritten", () =>
        assert.deepEqual(upload(ORIGINAL, record, "*--no-check-dest*) denied ;;").snapshots, [`${STEM}.db`]));

    it("gets its first writer in a store that answers 404 for a missing file", () =>
        assert.equal(
            upload(ORIGINAL, undefined, "*/writer\\ *) echo directory not found >&2; return 1 ;;").record,
            record,
        ));
});
