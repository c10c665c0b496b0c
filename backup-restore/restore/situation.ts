/** Finds out what the restore would replace, or that an earlier pod of the Job has done so already. */
import { SECOND } from "../support";
import { fetchState, type State } from "./cluster-state";
import { consequence, ROLLBACK_BEGUN } from "./progress";
import { allOrdinals, memberUrl, type Request } from "./request";

const HTTP_TIMEOUT = 3 * SECOND;

/** This command gives Pulumi's request a new nonce. */
const REPEAT_REQUEST = "pulumi up --replace '**:RandomString::*-recovery'";

export interface Situation {
    /** `none` if it is unknown. */
    clusterId: string;
    /** The IDs before the cluster's recoveries, whose backups are its own. */
    previousIds: string[];
    /** The client URL of a member with a quorum. The restore is then a rollback. */
    servingUrl?: string;
    /** Whether clients may have seen revision 10^14. */
    hadHighRevisions: boolean;
    /** The name of the source that the user has confirmed for this cluster. */
    confirmedName?: string;
}

/** One attempt. There is no `situation` if nothing is left to deliver. */
export async function fetchSituation(request: Request): Promise<{ state: State; situation?: Situation }> {
    const [state, servingUrl] = await Promise.all([fetchState(request), findServingMember()]);
    const { data, confirmation } = state;
    if (state.isCompleted || state.isSuperseded) {
        return { state };
    }
    // The member has the directory already, and the users that it must keep can no longer be read.
    if (state.hasBegun && data.rollback === request.id) {
        consequence.text = ROLLBACK_BEGUN;
        return { state };
    }
    const clusterId = /^[0-9a-f]+$/.exec(data.formed ?? "")?.[0] ?? "none";
    const [name, confirmedId] = confirmation?.split("@") ?? [];
    if (!servingUrl && clusterId !== "none" && confirmedId === clusterId) {
        throw new Error(
            `a rollback needs a quorum for its safety backup. To restore without one, unset confirmRollback and run ${REPEAT_REQUEST}`,
        );
    }
    // The restored member serves a moment before it records the request as completed.
    if (servingUrl ? state.hasBegun : state.isSettled) {
        return { state };
    }
    // Version 0.2.0 counted microseconds in every restore, and did not record that.
    const wasRestored = data.recovered?.split(" ")[2] !== undefined;
    const situation = {
        clusterId,
        previousIds: data["previous-cluster-ids"]?.match(/\S+/g) ?? [],
        servingUrl,
        hadHighRevisions: data.revisions ? data.revisions === "high" : wasRestored,
        confirmedName: request.isCommanded || [confirmedId, "none"].includes(clusterId) ? name : undefined,
    };
    return { state, situation };
}

async function fetchText(url: string): Promise<string> {
    const response = await fetch(url, { signal: AbortSignal.timeout(HTTP_TIMEOUT) });
    const text = await response.text();
    if (!response.ok) {
        throw new Error(text);
    }
    return text;
}

/** It asks all ordinals at once, so that dead members cost one timeout. Members that are still to be adopted have no metrics port. */
function findServingMember(): Promise<string | undefined> {
    const checks = allOrdinals().flatMap((ordinal) => {
        const url = memberUrl(ordinal);
        const probes = [`${memberUrl(ordinal, "METRICS")}/readyz`, ...(process.env.ADOPT ? [`${url}/health`] : [])];
        return probes.map((probe) => fetchText(probe).then(() => url));
    });
    return Promise.any(checks).catch(() => undefined);
}

export interface Survivor {
    ordinal: number;
    memberId: string;
}

/** The first voter whose etcd runs. */
export async function findSurvivor(): Promise<Survivor | undefined> {
    const survivors = allOrdinals().map(async (ordinal) => {
        const metrics = await fetchText(`${memberUrl(ordinal, "METRICS")}/metrics`).catch(() => "");
        const memberId = /^etcd_server_id\{server_id="(\w+)"/m.exec(metrics)?.[1];
        return memberId && !/^etcd_server_is_learner 1/m.test(metrics) ? { ordinal, memberId } : undefined;
    });
    return (await Promise.all(survivors)).find(Boolean);
}
