// The guards on immutable settings, and the hooks that run all guards.
import assert from "node:assert/strict";

import type * as pulumi from "@pulumi/pulumi";

import type { PlainArgs } from "../../../components/etcd-cluster/settings/values/setting";
import { isValidRotation } from "../../../components/etcd-cluster/update/guards/password-rotation";
import { frozenInputs, refuseFrozenChanges, refuseProblems } from "../../../components/etcd-cluster/update/guards";
import { resolve } from "../../../components/etcd-cluster/settings/options/resolve";
import { FAILED, immutableRefusals, SUCCEEDED, verdictOn } from "../../support/unit/change-hook";

/** As the engine records them, without the undefined ones. */
const recorded = (args: PlainArgs) => JSON.parse(JSON.stringify(frozenInputs(args, resolve(args))));

const FROZEN = {
    name: "etcd",
    namespace: "default",
    rootPassword: "before-7d1",
    initialClusterToken: "token",
    clusterDomain: "cluster.local",
};

describe("immutable inputs", () => {
    it("are accepted when unchanged", () => {
        assert.deepEqual(immutableRefusals({}, { initialClusterToken: undefined }), []);
        assert.deepEqual(immutableRefusals(FROZEN, { ...FROZEN, replicas: 5 }), []);
    });

    for (const key of Object.keys(FROZEN)) {
        it(`refuse a change of ${key} to another value, to the default, and from the default`, () => {
            const rest = { ...FROZEN, [key]: undefined };
            for (const [before, after] of [
                [FROZEN, { ...FROZEN, [key]: "other" }],
                [rest, FROZEN],
                [FROZEN, rest],
            ]) {
                const refused = immutableRefusals(before!, after!);
                assert.equal(refused.length, 1);
                assert.match(refused[0]!, new RegExp(`^  ${key} cannot be changed`));
                assert.match(refused[0]!, /: .+\.$/);
            }
        });
    }

    it("show the old and new value in the error, except for a secret", () => {
        assert.match(immutableRefusals(FROZEN, { ...FROZEN, namespace: "apps" })[0]!, /from "default" to "apps"/);
        assert.match(
            immutableRefusals(FROZEN, { ...FROZEN, initialClusterToken: undefined })[0]!,
            /from "token" to the default/,
        );
        assert.doesNotMatch(immutableRefusals(FROZEN, { ...FROZEN, rootPassword: "after-7d1" })[0]!, /7d1/);
    });

    it("are recorded exactly as existing stacks recorded them", () => {
        const always = {
            name: "infra-etcd-cluster",
            namespace: "default",
            storageSize: "1Gi",
            storageSelector: {},
            version: "default",
            marker: "without data of Pulumi",
            claims: "of the claim template is remembered",
            format: 6,
        };
        const tls = {
            tls: "generated",
            clusterDomain: "cluster.local",
        };
        assert.deepEqual(recorded({}), { ...always, ...tls });
        assert.deepEqual(recorded({ tls: "off" }), always);
    });

    it("include the TLS settings and the cluster domain only when TLS is on", () => {
        const [off, on] = [recorded({ tls: "off", clusterDomain: "k8s" }), recorded({ clusterDomain: "k8s" })];
        assert.deepEqual(off, recorded({ tls: "off" }));
        assert.deepEqual(on, { ...off, tls: "generated", clusterDomain: "k8s" });
        assert.deepEqual(recorded({ tlsCaGenerations: [1] }), recorded({}));
        assert.deepEqual(recorded({ tlsCaGenerations: [1, 2] }).tlsCaGenerations, [1, 2]);
        assert.deepEqual(
            [immutableRefusals(off, on), immutableRefusals(on, off)],
            [[], []],
            "the domain is not reported as changed",
        );
        assert.match(
            immutableRefusals(on, { ...on, clusterDomain: "other" }).join(),
            /^ {2}clusterDomain cannot be changed/,
        );
    });

    it("allow a new password if previousRootPassword is the current one", () => {
        const before = { rootPassword: "a" };
        assert.ok(isValidRotation(before, { rootPassword: "b", previousRootPassword: "a" }, "a"));
        assert.ok(isValidRotation({}, { rootPassword: "b", previousRootPassword: "generated" }, "generated"));
        assert.ok(isValidRotation(before, { previousRootPassword: "a" }, "a"), "to a generated one");
        assert.ok(
            isValidRotation(before, { rootPassword: "b", previousRootPassword: "a" }, undefined),
            "after a failed up",
        );
        assert.ok(!isValidRotation(before, { rootPassword: "b" }, "a"));
        assert.ok(!isValidRotation(before, { rootPassword: "b", previousRootPassword: "c" }, "a"));
        assert.ok(!isValidRotation(before, { rootPassword: "b", previousRootPassword: "b" }, "a"));
        assert.ok(!isValidRotation({}, { rootPassword: "b" }, undefined), "no recorded password and no previous one");
    });

    it("are all reported at once", () => {
        assert.equal(immutableRefusals(FROZEN, {}).length, Object.keys(FROZEN).length);
    });
});

describe("the change hooks", () => {
    const { callback, opts } = refuseFrozenChanges("etcd", async () => ({}));
    const runHook = (old: object, desired: object, outputs: object) =>
        callback({
            urn: "urn:etcd",
            oldInputs: old,
            newInputs: desired,
            oldOutputs: outputs,
        } as unknown as pulumi.ResourceHookArgs);

    it("run at preview too", () => {
        assert.equal(opts?.onDryRun, true);
    });

    it("refuse all unsafe changes in one error", async () => {
        const old = { name: "a", version: "3.6.16", tls: "generated" };
        const desired = { name: "b", version: "3.4.42", tls: "generated", tlsCaGenerations: [2] };
        await assert.rejects(
            async () => runHook(old, desired, { version: "3.6.16" }),
            /nothing was changed:\n {2}name cannot .*\n {2}version cannot .*\n {2}tlsCaGenerations cannot be changed from \[1\] to \[2\]/,
        );
        await runHook(old, old, { version: "3.6.16" });
        // Without the cleanup commands, a typo in an immutable setting could not be corrected.
        const typo = { tls: "cert-manager", tlsIssuer: "compnay" };
        const corrected = { ...typo, tlsIssuer: "company" };
        await assert.rejects(
            async () => runHook(typo, corrected, {}),
            /tls cannot .*compnay[^]*If none has ever succeeded[^]*\n {4}pulumi destroy --target 'urn:etcd' /,
        );
        await assert.rejects(async () => runHook(typo, corrected, { version: "3.6.16" }), /'tlsCaGenerations\[0\]' 2$/);
    });

    it("refuse invalid Output arguments", async () => {
        const unresolved = refuseProblems("etcd");
        assert.equal(unresolved.opts?.onDryRun, true);
        const inputs = (problems?: unknown) =>
            ({ newInputs: { name: "a", problems } }) as unknown as pulumi.ResourceHookArgs;
        await unresolved.callback(inputs());
        await assert.rejects(async () => unresolved.callback(inputs("namespace is bad")), /^Error: namespace is bad$/);
    });

    it("allow volumes to grow, and allow an unconfirmed smaller size only after a failed update", async () => {
        const sized = (storageSize: string, claims?: string) => ({ storageSize, ...(claims && { claims }) });
        const layout = "of the claim template is remembered";
        const succeededOutputs = { version: "3.6.16" };
        await runHook(sized("1Gi", layout), sized("5Gi", layout), succeededOutputs);
        await runHook(sized("1Gi", layout), sized("5Gi", layout), {});
        await runHook(sized("1Gi"), sized("1Gi", layout), succeededOutputs);
        await runHook(sized("1Gi"), sized("1024Mi", layout), succeededOutputs);
        await runHook(sized("5Gi", layout), sized("1Gi", layout), {});
        await assert.rejects(
            async () => runHook(sized("5Gi", layout), sized("1Gi", layout), succeededOutputs),
            /storageSize changes from "5Gi" to "1Gi", which needs new volumes/,
        );
        await assert.rejects(
            async () => runHook(sized("1Gi"), sized("5Gi", layout), succeededOutputs),
            /storageSize cannot .* yet: .* cannot resize volumes. Run pulumi up with "1Gi" first/,
        );
    });

    it("print the cleanup commands if the size changes after a failed update", async () => {
        const warned = async (before: string, desired: string, outputs: object = FAILED) =>
            (await verdictOn({ storageSize: before }, { storageSize: desired }, outputs)).warnings.join();
        assert.match(await warned("1Gi", "5Gi"), /^storageSize was 1Gi when pulumi up failed[^]*pulumi destroy/);
        assert.match(await warned("5Gi", "1Gi"), /pulumi destroy/);
        assert.equal(await warned("1Gi", "1024Mi"), "");
        assert.equal(await warned("1Gi", "5Gi", SUCCEEDED), "");
    });

    it("allow each step of a CA rotation only after the previous one succeeded", async () => {
        const tls = { version: "3.6.16", tls: "generated" };
        const steps = [tls, ...[[1, 2], [2, 1], [2]].map((tlsCaGenerations) => ({ ...tls, tlsCaGenerations }))];
        for (const [n, step] of steps.slice(1).entries()) {
            await runHook(steps[n]!, step, { version: "3.6.16" });
        }
        // A failed `up` leaves no outputs.
        await assert.rejects(async () => runHook(steps[1]!, steps[2]!, {}), /the last pulumi up failed/);
        await runHook(steps[1]!, steps[1]!, {});
    });
});
