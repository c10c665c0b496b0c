// The type and lifetime of login tokens, in new and existing stacks.
import assert from "node:assert/strict";

import * as pulumi from "@pulumi/pulumi";

import type { EtcdAuthTokenType, EtcdClusterArgs } from "../../../components";
import { registerTokenType, tokenVariables } from "../../../components/etcd-cluster/resources/credentials/login-tokens";
import { watchHistory } from "../../../components/etcd-cluster/update/engine/history";
import { scriptsFor } from "../../../components/etcd-cluster/resources/shared/scripts";
import { frozenInputs } from "../../../components/etcd-cluster/update/guards";
import { registerCluster, variablesOf } from "../../support/unit/component";
import { mockEngine, settled, valueOf, warningsDuring } from "../../support/unit/mocks";
import { optionsOf } from "../../support/unit/options";

const STASH = "pulumi:index:Stash etcd-token-type";
const JWT = "jwt,sign-method=HS256,priv-key=/secrets/jwt-key/jwt-key";

interface Stack {
    /** The arguments of the previous update. Undefined for a new stack. */
    before?: EtcdClusterArgs;
    /** The Stash's value. Undefined if the stack has no Stash yet. */
    remembered?: EtcdAuthTokenType;
}

/** Runs the component's hooks as the engine would, which the mocks do not, and registers the token type. */
async function update(args: EtcdClusterArgs, { before, remembered }: Stack = {}) {
    const registered = mockEngine(remembered && { [STASH]: { output: remembered } });
    const history = watchHistory("etcd");
    const { beforeCreate, beforeUpdate } = history.hooks!;
    const inputsOf = (some: EtcdClusterArgs) => frozenInputs(some, optionsOf(some));
    const event = {
        urn: "urn",
        id: "",
        name: "etcd",
        type: "etcd",
        newInputs: inputsOf(args),
        oldInputs: before && inputsOf(before),
    };
    for (const hook of (before ? beforeUpdate : beforeCreate) as pulumi.ResourceHook[]) {
        await hook.callback(event);
    }
    const parent = new pulumi.ComponentResource("test:index:Parent", "etcd");
    let type: EtcdAuthTokenType | undefined;
    const warnings = await warningsDuring(async () => {
        type = await valueOf(
            registerTokenType({
                name: "etcd",
                options: optionsOf(args),
                parent,
                history: history.of(parent),
                isFirst: Promise.resolve(!before),
                applied: () => assert.fail("no object is read"),
                secrets: Promise.resolve([]),
                inPlace: async (_, args) => ({ args, opts: {} }),
                hasMigrated: async () => false,
                leavesWorkingStore: async () => false,
            }),
        );
    });
    await settled();
    return { type, warning: warnings.join(), stash: registered.find(({ name }) => name === "etcd-token-type")! };
}

describe("the token type", () => {
    it("is simple in a new stack, and a Stash remembers that", async () => {
        const { type, warning, stash } = await update({});
        assert.deepEqual(
            [type, warning, stash.inputs.input, stash.options.ignoreChanges],
            ["simple", "", "simple", ["input"]],
        );
        const later = await update({ storageSize: "1Gi" }, { before: {}, remembered: "simple" });
        assert.deepEqual([later.type, later.warning], ["simple", ""]);
    });

    it("stays jwt in a stack that is older than the setting", async () => {
        const { type, warning, stash } = await update({}, { before: {} });
        assert.deepEqual([type, warning, stash.inputs.input], ["jwt", "", "jwt"]);
        // The engine runs no hook if the component's inputs are unchanged.
        const [, registered] = await registerCluster();
        assert.equal(variablesOf(registered, "StatefulSet").ETCD_AUTH_TOKEN, `${JWT},ttl=600s`);
    });

    it("follows the setting without a warning if no running member has another type", async () => {
        for (const stack of [
            {},
            { before: {} },
            { before: { authTokenType: "jwt" }, remembered: "simple" },
        ] as Stack[]) {
            const { type, warning } = await update({ authTokenType: "jwt" }, stack);
            assert.deepEqual([type, warning], ["jwt", ""], JSON.stringify(stack));
        }
    });

    it("changes with a warning, whether the setting is set, changed or unset", async () => {
        const changes: [EtcdClusterArgs, Stack, EtcdAuthTokenType][] = [
            [{ authTokenType: "simple" }, { before: {} }, "simple"],
            [{ authTokenType: "jwt" }, { before: {}, remembered: "simple" }, "jwt"],
            [{ authTokenType: "simple" }, { before: { authTokenType: "jwt" }, remembered: "simple" }, "simple"],
            [{}, { before: { authTokenType: "simple" }, remembered: "jwt" }, "jwt"],
        ];
        for (const [args, stack, expected] of changes) {
            const { type, warning } = await update(args, stack);
            assert.equal(type, expected);
            assert.match(warning, new RegExp(`^authTokenType changes to ${expected}: `));
        }
    });
});

describe("the token lifetime", () => {
    const values = (type: EtcdAuthTokenType, authTokenTtl?: string) =>
        tokenVariables(optionsOf({ authTokenTtl }), type).map(({ value }) => value);

    it("has a default per type, and reaches etcd in seconds", () => {
        assert.deepEqual(values("simple"), ["simple", "86400"]);
        assert.deepEqual(values("jwt"), [`${JWT},ttl=600s`, "600"]);
        assert.deepEqual(values("simple", "90s"), ["simple", "90"]);
        assert.deepEqual(values("jwt", "7d"), [`${JWT},ttl=604800s`, "604800"]);
    });

    it("is not also passed as a flag, which would make etcd exit", () => {
        const flagged = Object.entries(scriptsFor("member")).filter(([, script]) => script.includes("--auth-token"));
        // For that one, member/launch.sh removes the variable; see tests/scripts/kept-volumes.test.ts.
        assert.deepEqual(
            flagged.map(([file]) => file),
            ["lib/root.sh"],
        );
    });
});
