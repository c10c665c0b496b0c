// The compiler refuses every use of an option that may be an Output. `npm run typecheck` fails if a line that is marked as an
// error compiles.
import assert from "node:assert/strict";

import * as pulumi from "@pulumi/pulumi";

import { input, isSet, resolved, type Options } from "../../../components/etcd-cluster/settings/options";
import { objectLabels } from "../../../components/etcd-cluster/resources/shared/metadata";
import { isKnown, unknownOutput } from "../../../components/etcd-cluster/util/sdk-internals";
import { optionsFrom } from "../../../components/etcd-cluster/settings/options/resolve";
import { problemsOf } from "../../../components/etcd-cluster/settings/validation/validate";
import { mockEngine, valueOf } from "../../support/unit/mocks";

export function misuses(options: Options): unknown[] {
    return [
        // @ts-expect-error in a condition
        options.auth ? 1 : 0,
        // @ts-expect-error in text
        `${options.namespace}`,
        // @ts-expect-error in a comparison
        options.autoCompaction === "off",
        // @ts-expect-error in a field of an object
        options.backup?.schedule,
        // @ts-expect-error in a computation that does not name it
        resolved(options, ["auth"], (plain) => plain.namespace),
        // @ts-expect-error in a helper that needs more than the computation names
        resolved(options, ["auth"], objectLabels),
        // @ts-expect-error in a helper that was called without `resolved`
        objectLabels(options),
        // @ts-expect-error as a value to pass on, if it could only be meant for a decision
        input(options, "auth"),
        // @ts-expect-error in a test for whether it is set, if it has a default
        isSet(options, "auth"),
        // @ts-expect-error after it was fetched to be passed on
        input(options, "namespace").toUpperCase(),
    ];
}

describe("a computation with options", () => {
    it("is plain, secret or unknown only as the options that it names are", async () => {
        mockEngine({}, true);
        const options = optionsFrom({ namespace: pulumi.secret("apps"), storageSize: unknownOutput<string>() });
        assert.equal(
            resolved(options, ["auth"], ({ auth }) => auth),
            true,
        );
        const secret = resolved(options, ["namespace"], ({ namespace }) => `in ${namespace}`) as pulumi.Output<string>;
        assert.deepEqual([await valueOf(secret), await pulumi.isSecret(secret)], ["in apps", true]);
        // The default quota follows the size.
        const unknown = resolved(options, ["quotaBackendBytes"], () => assert.fail("it ran without a value"));
        assert.deepEqual([await isKnown(unknown), await pulumi.isSecret(unknown)], [false, false]);
    });

    it("does not wait for an argument from which only an unused default is derived", () => {
        const options = optionsFrom({ version: "3.6.16", image: unknownOutput<string>() });
        assert.equal(input(options, "version"), "3.6.16");
    });

    it("finds no conflict with the default version while the image that names the real one is unresolved", () => {
        assert.deepEqual(problemsOf({ enableV2: true, image: pulumi.output("example.org/etcd:v3.5.35") }), []);
    });
});
