// The steps of `etcd-cluster rotate` and `migrate`, checked against the component's own validation and guards.
import assert from "node:assert/strict";
import * as os from "os";

import { diffSettings, planSteps, type Procedure, type Settings } from "../../../cli/procedures/procedure";
import { CA_ROTATION, loginRotation } from "../../../cli/features/rotate/rotations";
import { isAbandoned } from "../../../cli/stack/stack";
import { storageMigration } from "../../../cli/features/migrate/storage";
import { tlsMigration } from "../../../cli/features/migrate/tls";
import { FORMAT_2_INPUTS } from "../../../components/etcd-cluster/resources/shared/format-1";
import { STORAGE_GUARD } from "../../../components/etcd-cluster/update/guards/storage";
import { TLS_GUARD } from "../../../components/etcd-cluster/update/guards/tls";
import { resolve } from "../../../components/etcd-cluster/settings/options/resolve";
import { cluster } from "../../support/unit/cli-view";

const BASE: Settings = { tls: "generated", storageSize: "1Gi", clients: {} };

const SOURCES: [Partial<Settings>, Procedure][] = [
    [{ tls: "off" }, tlsMigration("off", {})],
    [{ tls: "generated" }, tlsMigration("generated", {})],
    [{ tls: "generated", tlsCaGenerations: [4] }, tlsMigration("generated", {})],
    [{ tls: "secret", tlsSecret: "a" }, tlsMigration("secret", { secret: "a" })],
    [{ tls: "secret", tlsSecret: "b" }, tlsMigration("secret", { secret: "b" })],
    [{ tls: "cert-manager" }, tlsMigration("cert-manager", {})],
    [{ tls: "cert-manager", tlsIssuer: "ca" }, tlsMigration("cert-manager", { issuer: "ca" })],
];

/** Asserts that the component accepts each step after the one before it. Returns the settings after each. */
function accepted(procedure: Procedure, start: Settings): Settings[] {
    const positions = [start, ...planSteps(procedure, start, cluster).map(({ settings }) => settings)];
    for (const guard of [TLS_GUARD, STORAGE_GUARD]) {
        const records = positions.map((each) =>
            JSON.parse(JSON.stringify(guard.record!(resolve({ ...each, clients: {} }), {}))),
        );
        records.slice(1).forEach((after, index) => {
            const change = {
                before: { ...records[index], ...FORMAT_2_INPUTS },
                after,
                succeeded: true,
                outputs: {},
                kubectl: "",
                cleanup: "",
            };
            assert.deepEqual(guard.refusals(change), [], JSON.stringify(change));
        });
    }
    return positions.slice(1);
}

describe("a TLS migration", () => {
    it("leads from every source to every other in three steps, and back from each stage", () => {
        for (const [source, back] of SOURCES) {
            for (const [target, procedure] of SOURCES.filter(([, { command }]) => command !== back.command)) {
                const start = { ...BASE, ...source };
                const [prepared, switched, end, ...more] = accepted(procedure, start);
                assert.deepEqual(
                    [end!.tls, end!.tlsSecret, end!.tlsMigration, more],
                    [target.tls, target.tlsSecret, undefined, []],
                );
                for (const stage of [prepared!, switched!]) {
                    assert.deepEqual(diffSettings(accepted(back, stage).at(-1)!, start), []);
                }
            }
        }
    });

    it("pauses before each step that a client could notice", () => {
        const steps = planSteps(tlsMigration("cert-manager", {}), BASE, cluster);
        assert.deepEqual(
            steps.map(({ first }) => first?.split(".")[0]),
            [undefined, "Make every client trust both CAs", "Replace any client certificates of the other CA"],
        );
    });

    it("takes a third source only before the switch", () => {
        const [prepared, switched] = accepted(tlsMigration("secret", { secret: "typo" }), BASE);
        const corrected = tlsMigration("secret", { secret: "a" });
        assert.equal(accepted(corrected, prepared!).at(-1)!.tlsSecret, "a");
        assert.throws(() => corrected.next(switched!, cluster), /is unfinished/);
    });
});

describe("a rotation", () => {
    it("of the CA continues from each step", () => {
        const lists = (tlsCaGenerations?: number[]) =>
            accepted(CA_ROTATION, { ...BASE, tlsCaGenerations }).map((each) => each.tlsCaGenerations!.join());
        assert.deepEqual([lists(), lists([2, 3]), lists([3, 2])], [["1,2", "2,1", "2"], ["3,2", "3"], ["3"]]);
    });

    it("of a login names the clients if there is no such one", () => {
        const settings = { ...BASE, clients: { orders: { generations: [1] } } };
        assert.throws(() => loginRotation("constructor").next(settings, cluster), /The clients are: orders/);
    });
});

describe("a storage migration", () => {
    it("confirms the target, keeps the other settings, and goes back with a confirmation too", () => {
        const start = { ...BASE, storageSelector: { disk: "ssd" } };
        const [moving, moved] = accepted(storageMigration({ class: "fast", size: "2Gi" }), start);
        assert.match(moving!.confirmStorageMigration!, /^2Gi@fast\+/);
        assert.deepEqual(diffSettings(start, moved!), [
            ["storageSize", "2Gi"],
            ["storageClass", "fast"],
        ]);
        assert.deepEqual(accepted(storageMigration({ class: "fast" }), moved!), []);
        const [back] = accepted(storageMigration({ class: "", size: "1Gi", selector: "" }), moving!);
        assert.equal(back!.confirmStorageMigration, "1Gi");
    });
});

describe("a stack's lock", () => {
    it("is abandoned only if its process ran on this machine and has ended", () => {
        const lock = (host: string, pid: number) =>
            `  file:///locks/a.json: created by me@${host} (pid ${pid}) at 2026\n`;
        const ended = lock(os.hostname(), 2 ** 22 + 1);
        const errors = [
            ended,
            ended + lock(os.hostname(), process.pid),
            lock("elsewhere", 2 ** 22 + 1),
            "[409] Conflict",
        ];
        assert.deepEqual(errors.map(isAbandoned), [true, false, false, false]);
    });
});
