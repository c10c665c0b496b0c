// `etcd-cluster migrate tls` finishes whatever else is set. It starts from the settings that the component publishes.
import assert from "node:assert/strict";

import type { Cluster } from "../../../cli/cluster/cluster";
import { readResumedSettings } from "../../../cli/procedures/applied";
import { diffSettings, planSteps, type Procedure, type Settings } from "../../../cli/procedures/procedure";
import { tlsMigration } from "../../../cli/features/migrate/tls";
import type { EtcdClusterArgs } from "../../../components";
import { PUBLISHED_SETTINGS } from "../../../components/etcd-cluster/names";
import { settingsAnnotation } from "../../../components/etcd-cluster/resources/rollout/published-settings";
import { cluster } from "../../support/unit/cli-view";
import { registerCluster } from "../../support/unit/component";
import { validated } from "../../support/unit/validation";

const OFF = tlsMigration("off", {});
const SECRET = tlsMigration("secret", { secret: "a" });

const DEPENDENT = {
    tlsLifetime: "2y",
    tlsExtraNames: ["etcd.example.org"],
    tlsClientAuth: true,
    etcdFlags: { "tls-min-version": "TLS1.3", "log-level": "warn" },
} satisfies EtcdClusterArgs;

/** Throws if the arguments are invalid. */
const published = (args: EtcdClusterArgs): Settings =>
    JSON.parse(settingsAnnotation(validated(args))[PUBLISHED_SETTINGS] as string) as Settings;

/** The arguments after the last step. */
function migrate(procedure: Procedure, args: EtcdClusterArgs): EtcdClusterArgs {
    const settings = published(args);
    const step = procedure.next(settings, cluster);
    return step
        ? migrate(procedure, { ...args, ...Object.fromEntries(diffSettings(settings, step.settings)) })
        : (JSON.parse(JSON.stringify(args)) as EtcdClusterArgs);
}

describe("migrate tls", () => {
    it("removes exactly the settings that the new mode refuses", () => {
        const { tlsExtraNames, tlsClientAuth, etcdFlags } = DEPENDENT;
        assert.deepEqual(migrate(OFF, DEPENDENT), { tls: "off", etcdFlags: { "log-level": "warn" } });
        assert.deepEqual(migrate(SECRET, DEPENDENT), { tls: "secret", tlsSecret: "a", tlsClientAuth, etcdFlags });
        assert.deepEqual(migrate(tlsMigration("cert-manager", {}), DEPENDENT), {
            tls: "cert-manager",
            tlsCaGenerations: [2],
            tlsExtraNames,
            tlsClientAuth,
            etcdFlags,
        });
    });

    it("removes them when the target is corrected", () => {
        const prepared: EtcdClusterArgs = { tlsLifetime: "2y", tlsMigration: { stage: "prepare", from: "off" } };
        assert.deepEqual(migrate(SECRET, prepared), { tls: "secret", tlsSecret: "a" });
    });

    it("does not carry a lifetime between generated certificates and cert-manager, from any stage", () => {
        for (const [from, tls, tlsLifetime] of [
            ["generated", "cert-manager", "4y"],
            ["generated", "cert-manager", "30d"],
            ["cert-manager", "generated", "30d"],
        ] as const) {
            const forward = tlsMigration(tls, {});
            assert.deepEqual(migrate(forward, { tls: from, tlsLifetime }), { tls, tlsCaGenerations: [2] });
            for (const stage of ["prepare", "switch"] as const) {
                const paused = { tls, tlsLifetime, tlsCaGenerations: [2], tlsMigration: { stage, from } };
                assert.deepEqual(migrate(forward, paused), { tls, tlsCaGenerations: [2] });
                assert.deepEqual(migrate(tlsMigration(from, {}), paused), { tls: from, tlsLifetime });
            }
        }
    });

    it("does not carry a lifetime that was set for the generated certificates during the migration", () => {
        const tlsLifetime = "4y";
        const fromOff: EtcdClusterArgs = { tlsLifetime, tlsMigration: { stage: "prepare", from: "off" } };
        const fromIssuer: EtcdClusterArgs = {
            tlsLifetime,
            tlsCaGenerations: [2],
            tlsMigration: { stage: "prepare", from: "cert-manager" },
        };
        for (const paused of [fromOff, fromIssuer]) {
            assert.deepEqual(migrate(tlsMigration("cert-manager", {}), paused), { tls: "cert-manager" });
            assert.equal(migrate(tlsMigration("generated", {}), paused).tlsLifetime, tlsLifetime);
        }
    });

    it("keeps the lifetime and the key algorithm between issuers, and removes them with cert-manager", () => {
        const args: EtcdClusterArgs = { tls: "cert-manager", tlsLifetime: "2y", tlsKeyAlgorithm: "RSA-2048" };
        const moved = migrate(tlsMigration("cert-manager", { issuer: "company" }), args);
        assert.deepEqual(moved, { ...args, tlsIssuer: "company", tlsCaGenerations: [2] });
        assert.deepEqual(migrate(SECRET, args), { tls: "secret", tlsSecret: "a" });
    });

    it("keeps them until the last step, and names them in the plan", () => {
        const removed = planSteps(OFF, published(DEPENDENT), cluster).map(({ effect }) => effect.split("removed: ")[1]);
        assert.deepEqual(removed, [
            undefined,
            undefined,
            "tlsLifetime, tlsExtraNames, tlsClientAuth, etcdFlags.tls-min-version.",
        ]);
    });

    it("reads them again after a pause", async () => {
        const paused: EtcdClusterArgs = { tls: "cert-manager", tlsMigration: { stage: "prepare", from: "off" } };
        const current: EtcdClusterArgs = { ...paused, tlsLifetime: "2y", tlsKeyAlgorithm: "RSA-2048" };
        const job = { metadata: { annotations: settingsAnnotation(validated(current)) } };
        const live = { names: cluster.names, get: async () => job } as unknown as Cluster;
        const resumed = await readResumedSettings(live, published({ ...paused, tlsExtraNames: ["old.example.org"] }));
        assert.deepEqual(diffSettings(resumed, published(current)), []);
    });

    it("refuses to turn TLS off before the first restart if a client logs in by certificate", () => {
        const args: EtcdClusterArgs = { tlsClientAuth: true, clients: { ops: { admin: true, login: "certificate" } } };
        assert.throws(() => OFF.next(published(args), cluster), /Set clients\.ops\.login to password/);
        assert.equal(migrate(SECRET, args).tls, "secret");
    });

    it("deletes no protected resource, including the Stash that 0.3.0 protected", async () => {
        const listProtected = async (args: EtcdClusterArgs): Promise<string[]> => {
            const [, registered] = await registerCluster(args, {}, false, { protect: true });
            return registered
                .filter(({ options }) => options.protect)
                .map(({ name }) => name)
                .sort();
        };
        const generated = await listProtected({});
        assert.ok(generated.includes("etcd-tls-lifetime"));
        for (const args of [{ tls: "off" }, { tls: "cert-manager" }, { tls: "secret", tlsSecret: "a" }] as const) {
            assert.deepEqual(await listProtected(args), generated);
        }
    });
});
