// The files of a history that spans days, as the archiver would have named them.
import {
    loginsPath,
    newHistory,
    segmentPath,
    type History,
    type Reason,
} from "../../../backup-restore/catalogue/histories";
import { formatPointName } from "../../../backup-restore/catalogue/names";
import { pack, sha256 } from "../../../backup-restore/contents/segments";

export class GeneratedHistory {
    readonly history: History;

    /** `store` gets each file's path and content. */
    constructor(
        clusterId: string,
        public revision: number,
        time: number,
        private readonly store: (path: string, content: string | Buffer) => void,
        reason: Reason = "first",
    ) {
        this.history = newHistory(clusterId, { revision, time }, reason);
        store(loginsPath(this.history, time, 1), '{"authRevision":1,"entries":{}}');
    }

    base(time: number, snapshot = "x", manifest: object = {}): void {
        const stem = `${this.history.clusterId}/${formatPointName({ revision: this.revision, time }, this.history.id)}`;
        this.store(`${stem}.json`, JSON.stringify({ revision: this.revision, storedSize: 1, ...manifest }));
        this.store(`${stem}.db`, snapshot);
    }

    /** Two revisions, a second apart. One that is only listed needs no content. */
    async segment(time: number, hasContent = true): Promise<void> {
        const revisions = [time - 1000, time].map((at) => ({
            revision: ++this.revision,
            time: at,
            notBefore: 0,
            events: [],
        }));
        const content = hasContent ? await pack({ history: this.history.id, revisions, leases: {} }) : Buffer.of();
        const range = { first: this.revision - 1, last: this.revision };
        this.store(segmentPath(this.history, { ...range, time, hash: sha256(content) }), content);
    }
}
