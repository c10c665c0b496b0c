// Which changes of the certificates' source a running cluster accepts, and the validation of tlsMigration.
import assert from "node:assert/strict";

import type { EtcdClusterArgs, EtcdTlsMigration } from "../../../components";
import { FAILED, SUCCEEDED, verdictOn } from "../../support/unit/change-hook";
import { validated, warningsOf } from "../../support/unit/validation";

type Args = EtcdClusterArgs;
type From = Omit<EtcdTlsMigration, "stage">;

const OFF: Args = { tls: "off" };
const SECRET: Args = { tls: "secret", tlsSecret: "mine" };
const ISSUED: Args = { tls: "cert-manager", tlsIssuer: "ca" };
const SECOND: Args = { tlsCaGenerations: [2] };

/** The old settings, the same as `tlsMigration` names them, and the new settings. */
const MIGRATIONS: Record<string, [Args, From, Args]> = {
    "off to generated": [OFF, { from: "off" }, {}],
    "off to a Secret": [OFF, { from: "off" }, SECRET],
    "off to cert-manager": [OFF, { from: "off" }, ISSUED],
    "generated to a Secret": [{}, { from: "generated" }, SECRET],
    "generated to cert-manager": [{}, { from: "generated" }, { ...ISSUED, ...SECOND }],
    "a rotated CA to cert-manager": [SECOND, { from: "generated", generation: 2 }, ISSUED],
    "a Secret to generated": [SECRET, { from: "secret", secret: "mine" }, {}],
    "a Secret to another": [SECRET, { from: "secret", secret: "mine" }, { ...SECRET, tlsSecret: "other" }],
    "a Secret to cert-manager": [SECRET, { from: "secret", secret: "mine" }, ISSUED],
    "cert-manager to generated": [ISSUED, { from: "cert-manager", issuer: "ca" }, SECOND],
    "cert-manager to a Secret": [{ tls: "cert-manager" }, { from: "cert-manager" }, SECRET],
    "an issuer to another": [
        ISSUED,
        { from: "cert-manager", issuer: "ca" },
        { ...ISSUED, tlsIssuer: "new", ...SECOND },
    ],
};

const stagesOf = ([old, from, target]: [Args, From, Args]): [Args, Args, Args, Args] => [
    old,
    { ...target, tlsMigration: { ...from, stage: "prepare" } },
    { ...target, tlsMigration: { ...from, stage: "switch" } },
    target,
];

const refusalOf = async (before: Args, after: Args, outputs: object = SUCCEEDED) =>
    (await verdictOn(before, after, outputs)).refusal;

describe("the guard on TLS changes", () => {
    /** A row for each stage before the change, and a column for each stage after it: old, prepare, switch, new. */
    async function tableOf(stages: Args[], outputs: object): Promise<string[]> {
        const rows: string[] = [];
        for (const before of stages) {
            const row: string[] = [];
            for (const after of stages) {
                const refusal = await refusalOf(before, after, outputs);
                row.push(refusal === undefined ? "yes" : /next stage yet/.test(refusal) ? "later" : "no");
            }
            rows.push(row.join(" "));
        }
        return rows;
    }

    for (const [name, migration] of Object.entries(MIGRATIONS)) {
        it(`allows one stage at a time from ${name}, forward or back`, async () => {
            assert.deepEqual(await tableOf(stagesOf(migration), SUCCEEDED), [
                "yes yes no no",
                "yes yes yes no",
                "no yes yes yes",
                "no no yes yes",
            ]);
        });

        it(`allows a retry, a step back or the first stage from ${name} after a failed update`, async () => {
            assert.deepEqual(await tableOf(stagesOf(migration), FAILED), [
                "yes yes no no",
                "yes yes later no",
                "no yes yes later",
                "no no yes yes",
            ]);
        });
    }

    const [, prepare, switched] = stagesOf(MIGRATIONS["a Secret to another"]!);

    it("allows a correction of the new source only at prepare, and of the old source never", async () => {
        const newSource = (args: Args) => ({ ...args, tlsSecret: "third" });
        const oldSource = (args: Args) => ({ ...args, tlsMigration: { ...args.tlsMigration!, secret: "third" } });
        for (const outputs of [SUCCEEDED, FAILED]) {
            assert.equal(await refusalOf(prepare, newSource(prepare), outputs), undefined);
            for (const [before, after] of [
                [prepare, oldSource(prepare)],
                [prepare, newSource(switched)],
                [prepare, oldSource(switched)],
                [switched, newSource(switched)],
                [switched, oldSource(switched)],
                [switched, newSource(SECRET)],
                [SECRET, oldSource(prepare)],
            ] as const) {
                assert.match((await refusalOf(before, after, outputs)) ?? "", /no stage can be skipped|in one step/);
            }
        }
    });

    it("names the next stage and the way back", async () => {
        assert.match(
            (await refusalOf(prepare, { ...SECRET, tlsSecret: "other" }))!,
            /stage prepare of a migration from secret \(Secret mine\) to secret \(Secret other\).* as they were for secret \(Secret mine\).*\n {4}pulumi config set --path tlsMigration.stage switch$/,
        );
        assert.match(
            (await refusalOf(switched, SECRET))!,
            /To go back, set tlsMigration.stage to prepare\..*\n {4}pulumi config rm tlsMigration$/,
        );
    });

    it("prints the commands for the first stage", async () => {
        const commands = async (before: Args, after: Args) =>
            (await refusalOf(before, after))!.split("\n    pulumi config set --plaintext --path ").slice(1);
        const first = (from: string) => ["tlsMigration.stage prepare", `tlsMigration.from ${from}`];
        assert.deepEqual(await commands(OFF, {}), first("off"));
        assert.deepEqual(await commands(SECRET, {}), [...first("secret"), "tlsMigration.secret mine"]);
        assert.deepEqual(await commands({}, SECRET), first("generated"));
        assert.deepEqual(await commands({ ...ISSUED, ...SECOND }, {}), [
            ...first("cert-manager"),
            "tlsMigration.issuer ca",
            "tlsMigration.generation 2",
            "'tlsCaGenerations[0]' 3",
        ]);
    });

    it("explains how to turn TLS off, and waits for a rotation of the CA", async () => {
        assert.match(
            (await refusalOf({}, OFF))!,
            /from generated to off .* with and without TLS .* back to generated, .* in reverse: switch, then prepare/,
        );
        const [, fromGenerated] = stagesOf(MIGRATIONS["generated to a Secret"]!);
        assert.match((await refusalOf({ tlsCaGenerations: [1, 2] }, fromGenerated))!, /Finish the rotation of the CA/);
    });

    it("tells issuers apart by kind and not by spelling, and keeps a cert-manager generation", async () => {
        assert.equal(await refusalOf(ISSUED, { ...ISSUED, tlsIssuer: "Issuer/ca" }), undefined);
        for (const change of [{ tlsIssuer: "ClusterIssuer/ca" }, SECOND]) {
            assert.match((await refusalOf(ISSUED, { ...ISSUED, ...change })) ?? "", /in one step/);
        }
    });

    it("keeps the cluster domain once a certificate names it", async () => {
        const [, fromOff] = stagesOf(MIGRATIONS["off to generated"]!);
        assert.equal(await refusalOf(OFF, fromOff), undefined);
        assert.match((await refusalOf(fromOff, { ...fromOff, clusterDomain: "k8s" }))!, /clusterDomain cannot be/);
    });
});

describe("tlsMigration", () => {
    const migrating = (from: From, args: Args = {}): Args => ({ ...args, tlsMigration: { stage: "prepare", ...from } });

    it("must name an old source that is complete and differs from the new one", () => {
        for (const [args, problem] of [
            [migrating({ from: "off" }, OFF), /It requires tls to name the new source/],
            [migrating({ from: "generated" }, SECOND), /the same source/],
            [migrating({ from: "secret", secret: "mine" }, SECRET), /the same source/],
            [migrating({ from: "cert-manager", issuer: "ca" }, { ...ISSUED, ...SECOND }), /the same source/],
            [migrating({ from: "generated" }, ISSUED), /need different Secrets. Set it to \[2\]/],
            [migrating({ from: "cert-manager", generation: 2 }, SECOND), /need different Secrets. Set it to \[3\]/],
            [migrating({ from: "secret" }), /tlsMigration.secret .*Set it exactly if/],
            [migrating({ from: "off", secret: "mine" }), /tlsMigration.secret .*Set it exactly if/],
            [migrating({ from: "off", issuer: "ca" }), /tlsMigration.issuer .*It requires/],
            [migrating({ from: "off", generation: 2 }), /tlsMigration.generation .*from off, unset it/],
            [migrating({ from: "secret", secret: "a", generation: 2 }), /tlsMigration.generation .*unset it/],
        ] as const) {
            assert.throws(() => validated(args), problem);
        }
    });

    it("keeps tlsExtraNames for as long as the program issues one of the certificates", () => {
        const names = { ...SECRET, tlsExtraNames: ["etcd.example.org"] };
        for (const from of ["generated", "cert-manager"] as const) {
            assert.deepEqual(validated(migrating({ from }, names)).tlsExtraNames, names.tlsExtraNames);
        }
        assert.throws(() => validated(migrating({ from: "off" }, names)), /issues no certificate/);
    });

    it("warns at every preview, with the next step", () => {
        const warning = (args: Args) => warningsOf(args).find((text) => text.startsWith("tlsMigration")) ?? "";
        const [, prepare, switched, ended] = stagesOf(MIGRATIONS["off to generated"]!);
        assert.match(
            warning(prepare),
            /plain HTTP .* bypasses client certificates\. After this stage has been applied, set .*stage to switch/,
        );
        assert.match(warning({ ...switched, tlsClientAuth: true }), /despite tlsClientAuth\. .* remove tlsMigration/);
        assert.match(
            warning(migrating({ from: "generated" }, SECRET)),
            /the old and the new CA\. After this stage has been applied, make every client/,
        );
        assert.equal(warning(ended), "");
    });
});
