// The restore Job's real program beside a plain etcd. It stands in for Kubernetes, and for the member's start with the new data.
import { once } from "events";
import * as fs from "fs";
import * as path from "path";

import type { RestoreStatus } from "../../../backup-restore/contract";
import { JOB_CONSTANTS } from "../../../components/etcd-cluster/contract/shared-constants";
import { waitFor } from "../shell/wait";
import { Site, type Pod } from "./archiver";
import { Kubernetes } from "./kubernetes";
import { saveSnapshot } from "./prepare";

export const REQUEST = "0 nonce backup-nonce.db";

export class RestoreJob {
    readonly kubernetes: Kubernetes;
    readonly name: string;
    pod!: Pod;
    private exit!: Promise<unknown>;

    /** Runs `work` on a cluster whose key `state` is "later", while snapshot.db on the member's volume has "saved". */
    static with(work: (job: RestoreJob) => Promise<void>): Promise<void> {
        return Site.with({}, async (site) => {
            const job = new RestoreJob(site);
            await site.members.put("state", "saved");
            fs.renameSync(await saveSnapshot(site.members), path.join(job.kubernetes.volume, "snapshot.db"));
            await site.members.put("state", "later");
            await work(job);
        });
    }

    private constructor(readonly site: Site) {
        this.kubernetes = new Kubernetes(site.members);
        this.name = site.members.name;
        this.kubernetes.set("job/restore", {});
        this.kubernetes.set("configmap/state", { data: { formed: "a1" } });
        this.kubernetes.set("configmap/request", {
            metadata: { annotations: { "etcd-cluster/recover-from": REQUEST } },
        });
        this.kubernetes.set(`statefulset/${this.name}`, { spec: { replicas: 1 }, status: { updateRevision: "new" } });
        this.setPod("new");
    }

    setPod(revision: string): void {
        const status = { containerStatuses: [{ name: "etcd", state: { running: {} } }] };
        const metadata = { labels: { "controller-revision-hash": revision } };
        this.kubernetes.set(`pod/${this.name}-0`, { metadata, status });
    }

    get state(): Record<string, string> {
        return this.kubernetes.get("configmap/state").data;
    }

    changeState(data: Record<string, string | undefined>): void {
        this.kubernetes.set("configmap/state", { data: { ...this.state, ...data } });
    }

    get status(): RestoreStatus {
        return JSON.parse(fs.readFileSync(`${this.pod.work}/status.json`, "utf8"));
    }

    get files(): string[] {
        return fs.readdirSync(this.kubernetes.volume);
    }

    /** Starts a pod of the Job of the config keys, in a stack with backups. */
    start(env: NodeJS.ProcessEnv = {}): this {
        const verdict = path.join(this.site.members.directory, "verdict");
        fs.rmSync(verdict, { force: true });
        const variables = {
            ...{
                RECOVERY: REQUEST,
                SOURCE: "file:snapshot.db",
                QUOTA_BYTES: String(2 ** 28),
                POD_UID: crypto.randomUUID(),
            },
            ...{ CLUSTER_STATE_NAME: "state", REQUEST_NAME: "request", JOB_NAME: "restore", JOB_UID: "uid" },
            ...{ COURIERS: "own", SAFETY_STORE: "yes", SAFETY_RESULTS: "results", TERMINATION_LOG: verdict },
            ...JOB_CONSTANTS,
            ETCD_BCRYPT_COST: "4",
        };
        this.pod = this.site.archiver({ ...variables, ...env }, "restore");
        this.exit = once(this.pod.program, "exit");
        return this;
    }

    /** Waits for the pod's end, and returns its termination message. */
    async ended(): Promise<string> {
        await this.exit;
        const verdict = this.pod.env.TERMINATION_LOG!;
        return fs.existsSync(verdict) ? fs.readFileSync(verdict, "utf8") : "";
    }

    until<T>(what: string, condition: () => T): Promise<unknown> {
        return waitFor(what, condition, { limit: 120, interval: 50, report: () => this.pod.log });
    }

    /** The value of confirmRollback that a first pod asks for. */
    async askConfirmation(): Promise<{ CONFIRMATION: string }> {
        const message = await this.start().ended();
        return { CONFIRMATION: /confirmRollback (\S+)'/.exec(message)?.[1] ?? message };
    }

    /** Does what the member does once the directory is on its volume, and a rollback is claimed. */
    async playMember({ isRollback = true } = {}): Promise<void> {
        const { members } = this.site;
        const directory = path.join(this.kubernetes.volume, "backup-nonce.db");
        await this.until("the data", () => fs.existsSync(directory) && (!isRollback || this.state.rollback));
        // Without a clean stop, the database has only what etcd has committed.
        await members.kill(0);
        fs.renameSync(
            members.dataOf(0),
            path.join(this.kubernetes.volume, isRollback ? "before-rollback-nonce" : "old"),
        );
        fs.renameSync(directory, members.dataOf(0));
        await members.launch(0);
        this.changeState({ recovered: REQUEST, "recovery-begun": undefined, formed: "b2" });
    }
}
