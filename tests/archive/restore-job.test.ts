// The restore Job's decisions and its rare failures, with real etcd and a real store. tests/e2e runs it in Kubernetes.
import assert from "node:assert/strict";
import * as fs from "fs";

import { EXIT_TERMINATED, parseRestoreFailure } from "../../backup-restore/contract";
import { addUser } from "../support/archive/prepare";
import { REQUEST, RestoreJob } from "../support/archive/restore-job";

const RESTORED = /^the data is restored, and the logins work/;
const FORBIDDEN = { claim: "Error from server (Forbidden): held" };

const stateOf = async ({ site }: RestoreJob) => (await site.members.values()).state;
const acceptsWrites = ({ site }: RestoreJob) => site.members.put("probe", "1").then(Boolean, () => false);
const awaitRefusedClaim = (job: RestoreJob) =>
    job.until("the claim", () => fs.existsSync(`${job.kubernetes.directory}/claim-refused`));

/** Starts the command's Job, and returns a function that writes the command's request. */
async function planAsCommand(job: RestoreJob): Promise<(confirmation?: string) => void> {
    job.kubernetes.set("configmap/request", {});
    job.start({ COMMANDED: "yes" });
    await job.until("the plan", () => job.status.needs === "confirmation");
    return (confirmation = job.status.prepared!.confirmation) =>
        job.kubernetes.set("configmap/request-command", { data: { request: REQUEST, "valid-for": "1", confirmation } });
}

describe("a rollback by the config keys", () => {
    it("needs its confirmation, keeps the last write in a safety backup, and leaves nothing on the volume", () =>
        RestoreJob.with(async (job) => {
            const confirmed = await job.askConfirmation();
            assert.match(confirmed.CONFIRMATION, /^file-[0-9a-f]{16}@a1$/);
            assert.deepEqual([job.files, await stateOf(job)], [["snapshot.db"], "later"]);
            await job.start(confirmed).playMember();
            assert.match(await job.ended(), RESTORED);
            assert.deepEqual([job.files, await stateOf(job), job.state["rolled-back"]], [[], "saved", "a1/"]);
            const safety = job.state["safety-saved"]!.replace("nonce ", "");
            assert.equal((await job.site.restored(safety, (etcd) => etcd.values())).state, "later");
            assert.equal(await job.start(confirmed).ended(), "", "a later pod has nothing to do");
        }));

    it("is refused without a place for the safety copy, beside an unsaved one, and with an outdated pod", () =>
        RestoreJob.with(async (job) => {
            assert.match(await job.start({ SAFETY_STORE: "" }).ended(), /^unconfirmed: .*no place for a safety copy/);
            job.changeState({ rollback: "0 earlier backup-earlier.db", "safety-copy": "earlier file" });
            assert.match(await job.start().ended(), /^rollback: the data from before an earlier rollback/);
            job.setPod("old");
            assert.match(await job.start().ended(), /^rollback: some members have not been restarted/);
        }));

    it("takes a pod that only lacks a restart for a current one", () =>
        RestoreJob.with(async (job) => {
            const revision = (annotations: object, env: object[]) => ({
                data: { spec: { template: { metadata: { annotations }, spec: { containers: [{ env }] } } } },
            });
            job.kubernetes.set("controllerrevision/old", revision({}, []));
            const restarted = revision({ "kubectl.kubernetes.io/restartedAt": "now" }, [{ name: "STAKATER_A" }]);
            job.kubernetes.set("controllerrevision/new", restarted);
            job.setPod("old");
            assert.match(await job.start().ended(), /^unconfirmed: the cluster has a quorum/);
        }));

    it("lets writes resume as soon as the successor of a killed pod starts, which then finishes", () =>
        RestoreJob.with(async (job) => {
            const confirmed = await job.askConfirmation();
            job.kubernetes.set("faults", FORBIDDEN);
            await awaitRefusedClaim(job.start(confirmed));
            job.pod.kill();
            assert.equal(await acceptsWrites(job), false);
            assert.match(await job.start({ ...confirmed, SOURCE: "file:missing" }).ended(), /^file: missing does not/);
            assert.equal(await acceptsWrites(job), true);
            job.kubernetes.set("faults", {});
            await job.start(confirmed).playMember();
            assert.match(await job.ended(), RESTORED);
            assert.match(await job.start(confirmed).ended(), /^pod: 4 pods of this Job were killed/);
        }));

    for (const [title, claim, isResumed] of [
        ["resumes writes if it is terminated while its claim is refused", FORBIDDEN.claim, true],
        ["keeps writes stopped for its successor if its claim may have been applied", "connection reset", false],
    ] as const) {
        it(title, () =>
            RestoreJob.with(async (job) => {
                const confirmed = await job.askConfirmation();
                job.kubernetes.set("faults", { claim });
                await awaitRefusedClaim(job.start(confirmed));
                job.pod.program.kill("SIGTERM");
                assert.match(await job.ended(), isResumed ? /Nothing was changed/ : /may have begun/);
                assert.deepEqual(
                    [job.pod.program.exitCode, await acceptsWrites(job), job.files.includes("backup-nonce.db")],
                    [EXIT_TERMINATED, isResumed, !isResumed],
                );
            }),
        );
    }

    it("keeps the safety copy on the volume if the store fails, and a later pod saves it", () =>
        RestoreJob.with(async (job) => {
            const confirmed = await job.askConfirmation();
            job.start(confirmed);
            job.site.store.refuse(403, "AccessDenied", ({ method }) => method === "PUT" && !!job.state.rollback);
            await job.playMember();
            assert.match(await job.ended(), /\nThe data is restored, and the previous data stays .* --safety-copy/);
            assert.deepEqual(job.files, ["before-rollback-nonce"]);
            job.site.store.intercept = () => {};
            await job.start(confirmed).ended();
            assert.match(job.state["safety-saved"]!, /^nonce backup:/);
            assert.deepEqual(job.files, []);
        }));

    it("reports a safety copy that is lost with its volume", () =>
        RestoreJob.with(async (job) => {
            job.changeState({ recovered: REQUEST, rollback: REQUEST, "safety-copy": "nonce store cluster=a1" });
            assert.match(await job.start().ended(), /^safety: the previous data is lost/);
            assert.equal(job.state["safety-saved"], "nonce lost");
        }));
});

describe("a rollback by the command", () => {
    it("changes nothing before its request, and refuses the confirmation of another plan", () =>
        RestoreJob.with(async (job) => {
            const confirm = await planAsCommand(job);
            const { keys, safety, current } = job.status.prepared!;
            assert.deepEqual([keys, safety, current!.keys, job.files], [1, "store", 1, ["snapshot.db"]]);
            confirm("other@a1");
            assert.deepEqual(parseRestoreFailure((await job.ended()).trim()), {
                text: "the source or the cluster has changed since the plan was shown. Run the command again",
                isFault: false,
            });
        }));

    it("resumes writes if a user was added since the plan", () =>
        RestoreJob.with(async (job) => {
            const confirm = await planAsCommand(job);
            await addUser(job.site.members, "new", "word");
            confirm();
            assert.match(await job.ended(), /^rollback: users or roles have changed/);
            assert.deepEqual([await acceptsWrites(job), job.files], [true, ["snapshot.db"]]);
        }));

    it("resumes writes if a cluster without a safety copy has got a key since the plan", () =>
        RestoreJob.with(async (job) => {
            await job.site.members.call("kv/deleterange", { key: "AA==", range_end: "AA==" });
            const confirm = await planAsCommand(job);
            await job.site.members.put("new", "1");
            confirm();
            assert.match(await job.ended(), /^rollback: a client has written keys/);
            assert.equal(await acceptsWrites(job), true);
        }));
});

describe("a restore after a loss", () => {
    const lost = (work: (job: RestoreJob) => Promise<void>) =>
        RestoreJob.with((job) => job.site.members.stop().then(() => work(job)));

    for (const [what, stream] of [
        ["cut short", "head -c 1024"],
        ["changed", "sed s/saved/SAVED/"],
    ]) {
        it(`repeats a copy that was ${what}, and needs no confirmation`, () =>
            lost(async (job) => {
                job.kubernetes.set("faults", { stream, times: 2 });
                await job.start().playMember({ isRollback: false });
                assert.match(await job.ended(), RESTORED);
                assert.equal(job.pod.log.match(/copy attempt \d of 3 failed/g)?.length, 2);
                assert.deepEqual([await stateOf(job), job.state["logins-recovered"]], ["saved", REQUEST]);
            }));
    }

    it("leaves nothing if every copy is damaged", () =>
        lost(async (job) => {
            job.kubernetes.set("faults", { stream: "sed s/saved/SAVED/", times: 3 });
            assert.match(await job.start().ended(), /^place: .*wrong checksum\.\nNothing was changed/);
            assert.deepEqual(job.files, ["snapshot.db"]);
        }));

    it("refuses a source that the volume or the quota cannot hold, before its transfer", () =>
        lost(async (job) => {
            const full = await job.start({ RESTORE_OVERHEAD_KB: String(2 ** 40) }).ended();
            assert.match(full, /^place: the volume of \S+ lacks \d+ MB .* Set storageSize to \d+Gi/);
            assert.match(
                await job.start({ SOURCE: `upload:${2 ** 30}` }).ended(),
                /^size: .*quotaBackendBytes to 1280Mi/,
            );
            assert.doesNotMatch(job.pod.log, /restoring the snapshot/);
        }));

    it("replaces an outdated pod, unless its PVC is being deleted", () =>
        lost(async (job) => {
            const { kubernetes, name } = job;
            const claim = `persistentvolumeclaim/datadir-${name}-0`;
            job.setPod("old");
            kubernetes.set(claim, { metadata: { deletionTimestamp: "now" }, status: {} });
            assert.match(await job.start().ended(), /^pod: refused to restart .* its PVC is being deleted/);
            kubernetes.set(claim, { status: {} });
            await job.start().until("the deletion", () => !kubernetes.get(`pod/${name}-0`));
            job.setPod("new");
            await job.playMember({ isRollback: false });
            assert.match(await job.ended(), RESTORED);
        }));

    it("expands the member's volume before the copy", () =>
        lost(async (job) => {
            const { kubernetes, name } = job;
            const claim = `persistentvolumeclaim/datadir-${name}-0`;
            const sized = (storage: string) => ({
                spec: { resources: { requests: { storage } } },
                status: { capacity: { storage } },
            });
            const metadata = { annotations: { "etcd-cluster/storage-size": "2Gi" } };
            kubernetes.set(`statefulset/${name}`, { ...kubernetes.get(`statefulset/${name}`), metadata });
            kubernetes.set(claim, sized("1500Mi"));
            await job
                .start()
                .until("the request", () => kubernetes.get(claim).spec.resources.requests.storage === "2Gi");
            assert.deepEqual(job.files, ["snapshot.db"]);
            kubernetes.set(claim, sized("2Gi"));
            await job.playMember({ isRollback: false });
            assert.match(await job.ended(), RESTORED);
        }));

    it("waits for a quorum if a rollback of this cluster is confirmed, so that its safety backup is not skipped", () =>
        lost(async (job) => {
            job.start({ CONFIRMATION: "name@a1" });
            await job.until("the wait", () => /a rollback needs a quorum/.test(job.status.doing!));
        }));

    it("does nothing for a request that the command has superseded", () =>
        lost(async (job) => {
            job.kubernetes.set("configmap/request-command", { data: { supersedes: REQUEST } });
            assert.equal(await job.start().ended(), "");
            assert.match(job.pod.log, /nothing to restore/);
        }));
});
