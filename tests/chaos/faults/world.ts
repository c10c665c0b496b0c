/**
 * The cluster under test: three nodes, the real Pulumi engine, and clients that write continuously. This file asserts
 * the invariants that must hold after every case.
 */
import assert from "node:assert/strict";
import * as path from "path";

import { clientSecretName } from "../../../components/etcd-cluster/names";
import { secretOf } from "../../support/e2e/application-secret";
import { seed } from "../../support/e2e/data";
import { EtcdView, type Member } from "../../support/e2e/etcd";
import { EtcdStack, type Settings } from "../../support/e2e/stack";
import { sleep } from "../../support/shell/wait";
import type { Case } from "./case";
import { APPLICATION_KEYS, Load, type LoadOptions } from "./load";
import type { Figures } from "./tally";
import { judge } from "./verdict";

/** The results of one case, from the checker and the clients. */
export interface Findings extends Figures {
    operations: number;
    /** The note that the case returned. */
    note?: string;
}

/** The name of the application that takes part in the load. */
const CLIENT = "load";
const CLIENTS = { clients: { [CLIENT]: { access: APPLICATION_KEYS.map((prefix) => ({ prefix })) } } };

/**
 * Milliseconds that each client sleeps after an operation. The core cases run alongside other tests, so they use a
 * lighter load to leave CPU for the members.
 */
const PAUSE = Number(process.env.FAULTS_PAUSE ?? (process.env.FAULTS === "all" ? 15 : 60));

export class World {
    load!: Load;
    private options!: LoadOptions;
    private application: LoadOptions["application"];
    /** The number of members and pods expected at the end of the case. */
    replicas: number;

    private constructor(
        readonly stack: EtcdStack,
        readonly settings: Settings,
        public view: EtcdView,
        readonly members: Member[],
        private identity: string,
    ) {
        this.replicas = members.length;
    }

    static async make(settings: Settings, program?: string): Promise<World> {
        const stack = await EtcdStack.create(program === undefined ? { ...settings, ...CLIENTS } : settings);
        if (program !== undefined) {
            // An older program may support neither `clients` nor `etcdFlags`.
            await stack.unset("etcdFlags");
        }
        stack.programIs(program);
        try {
            await stack.upped();
            const world = await World.around(stack, settings);
            // A case that sets a quota fills the database itself.
            if (settings.quotaBackendBytes === undefined) {
                await seed(world.view);
            }
            return world;
        } catch (error) {
            const report = await stack.report();
            await stack.remove();
            throw new Error(`${(error as Error).stack}\n${report}`);
        }
    }

    /** Reuses the cluster, in its current state, for the next case. */
    again(): Promise<World> {
        return World.around(this.stack, this.settings);
    }

    private static async around(stack: EtcdStack, settings: Settings): Promise<World> {
        const view = await EtcdView.of(stack);
        const members = await view.settled(Number(settings.replicas));
        const world = new World(stack, settings, view, members, await view.clusterId());
        const secret = await stack.kubectl("get", "secret", clientSecretName(stack.name, CLIENT), "--ignore-not-found");
        world.application = secret === "" ? undefined : () => secretOf(stack, CLIENT);
        return world;
    }

    /** Runs `work` under load (or, if `quiet`, just after the load stops), then asserts the common invariants. */
    async judged(id: string, quiet: boolean, work: Case["run"]): Promise<Findings> {
        const file = path.join(process.env.TEST_WORK!, "histories", `${id}.jsonl`);
        const targets = () => [this.view.endpoint, ...this.view.endpoints];
        const { application } = this;
        this.options = { targets, passwords: [this.view.password], application, file, pause: PAUSE };
        this.load = await Load.start(this.options);
        let note: string | void;
        try {
            if (quiet) {
                await sleep(3000);
                await this.load.stop();
                await sleep(1000);
            }
            note = await work(this);
            await this.healed();
        } finally {
            await this.load.stop();
        }
        this.assertPermissions();
        const { endpoint } = this.view;
        await this.load.finalReads(endpoint);
        assert.deepEqual(await this.load.lost(endpoint), [], "acknowledged writes are lost");
        const verdict = await judge([file], { picture: file.replace(/jsonl$/, "html") });
        assert.equal(verdict.verdict, "ok", `the history of key ${verdict.key} is ${verdict.verdict}: ${file}`);
        return { ...this.load.figures, operations: verdict.operations, note: note ?? undefined };
    }

    /** Asserts that no forbidden operation succeeded and no permitted operation was denied. */
    private assertPermissions(): void {
        assert.deepEqual(this.load.permissionViolations, []);
        assert.ok(!this.application || this.load.denied > 0, "no forbidden operation of the application was denied");
    }

    /**
     * Switches to a new cluster after the case deliberately deleted all disks. `look` inspects the cluster first, and
     * then a new load starts with an empty history.
     */
    async switchToNewCluster(look: (view: EtcdView) => Promise<void>): Promise<void> {
        await this.load.stop();
        this.assertPermissions();
        this.view = await EtcdView.of(this.stack);
        await this.view.settled(this.replicas);
        this.identity = await this.view.clusterId();
        await look(this.view);
        this.options.passwords = [this.view.password];
        this.load = await Load.start(this.options);
    }

    /** Gives the clients an upcoming root password. They try both the old and the new one. */
    addPassword(password: string): void {
        this.options.passwords!.push(password);
    }

    /**
     * Waits for exactly the desired members, all started voters and Ready, with the original cluster ID and equal data.
     */
    async healed(): Promise<Member[]> {
        const members = await this.view.settled(this.replicas);
        assert.equal(await this.view.clusterId(), this.identity, "the cluster ID has changed");
        await this.view.sameData();
        return members;
    }

    /** Asserts that the cluster ID has changed, as it must after a restore, and remembers the new ID. */
    async renamed(): Promise<void> {
        const identity = await this.view.clusterId();
        assert.notEqual(identity, this.identity, "the cluster ID has not changed");
        this.identity = identity;
    }

    /** Asserts that the members are the same as at the start of the case. */
    async kept(): Promise<void> {
        assert.deepEqual(await this.view.settled(this.replicas), this.members);
    }
}
