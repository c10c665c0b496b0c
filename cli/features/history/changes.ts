/** Collects the changes for `history`, oldest first: from the continuous backups, and from etcd's own history what those lack. */
import type { Unlisted } from "../../../backup-restore/contract";
import type { KeyChange, KeyFilter } from "../../../etcd-client/key-changes";
import { isContinuous, previousClusterIds, query, recordedClusterId } from "../../backups/archiver";
import type { View } from "../../cluster/view";
import { Refusal } from "../../terminal/errors";
import { log } from "../../terminal/output";
import { OwnHistory } from "./own-history";

/** Revision 1 is the empty database. */
const FIRST_REVISION = 2;

export interface Scope {
    /** In milliseconds before now. */
    since?: number;
    clusterId?: string;
}

export class Changes implements AsyncIterable<KeyChange> {
    /** Why the continuous backups could not be read. The changes that etcd has are listed anyway. */
    failure?: Error;
    private readonly own: OwnHistory;
    /** The last revision whose changes were listed. */
    private listed = 0;

    constructor(
        private readonly view: View,
        private readonly filter: KeyFilter,
        private readonly scope: Scope,
    ) {
        this.own = new OwnHistory(view);
    }

    async *[Symbol.asyncIterator](): AsyncGenerator<KeyChange> {
        const { view, scope } = this;
        const liveId = recordedClusterId(view);
        if (isContinuous(view)) {
            const ids = scope.clusterId ? [scope.clusterId] : [liveId, ...previousClusterIds(view)].reverse();
            for (const id of ids) {
                for await (const each of this.readArchive(id)) {
                    yield* "key" in each ? [each] : this.fillIn(each, id);
                }
            }
        } else if ((scope.clusterId ?? liveId) === liveId) {
            yield* this.readOwn({ first: FIRST_REVISION }, liveId);
        } else {
            throw new Refusal("only continuous backups have the changes of another cluster ID. Omit --cluster-id.");
        }
    }

    private async *readArchive(id: string): AsyncGenerator<KeyChange | Unlisted> {
        const { filter, scope } = this;
        const since = scope.since === undefined ? 0 : Date.now() - scope.since;
        const match = filter.isPrefix ? "prefix" : "key";
        try {
            // A store that has failed once would only be waited for again.
            if (!this.failure) {
                for await (const each of query(this.view, "history", [
                    filter.key.toString("base64"),
                    id,
                    String(since),
                    match,
                ])) {
                    yield each;
                    this.listed = "key" in each ? each.revision : (each.last ?? this.listed);
                }
                return;
            }
        } catch (error) {
            this.failure = error as Error;
        }
        yield { first: FIRST_REVISION };
    }

    private async *fillIn({ first, last }: Unlisted, id: string): AsyncGenerator<KeyChange> {
        const range = { first: Math.max(first, this.listed + 1), last };
        if (id !== recordedClusterId(this.view)) {
            return reportUnknown(range, id);
        }
        try {
            yield* this.readOwn(range, id);
        } catch (error) {
            log(
                `warning: cannot read etcd's own history: ${error instanceof Refusal ? error.reason : (error as Error).message}`,
            );
            reportUnknown(range, id);
        }
    }

    private async *readOwn({ first, last = Infinity }: Unlisted, id: string): AsyncGenerator<KeyChange> {
        const start = await this.own.fetchStart(last);
        reportUnknown({ first, last: Math.min(last, start - 1) }, id);
        if (start <= last) {
            const since = this.scope.since === undefined ? "" : ", so --since does not apply to it";
            log(`- etcd's own history begins at revision ${start}. It has no times${since}`);
            yield* this.own.changes(this.filter, Math.max(first, start), last);
        }
    }
}

function reportUnknown({ first, last }: Unlisted, id: string): void {
    if (last === undefined) {
        log(`warning: the changes of cluster ${id} from revision ${first} on are not listed`);
    } else if (first <= last) {
        const range = first === FIRST_REVISION ? `before revision ${last + 1}` : `in the revisions ${first} to ${last}`;
        log(`${first === FIRST_REVISION ? "-" : "warning:"} the changes of cluster ${id} ${range} are not known`);
    }
}
