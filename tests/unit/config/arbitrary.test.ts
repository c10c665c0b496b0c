// Any arguments produce either one error that lists the problems, or manifests. tests/scripts/objects.test.ts submits those
// manifests to a real API server.
import assert from "node:assert/strict";

import * as pulumi from "@pulumi/pulumi";
import * as fc from "fast-check";

import type { EtcdClusterArgs } from "../../../components";
import { memberAccess } from "../../../components/etcd-cluster/resources/members/rbac";
import { rolloutAccess } from "../../../components/etcd-cluster/resources/rollout/rbac";
import {
    caCertificate,
    caIssuer,
    memberCertificate,
} from "../../../components/etcd-cluster/resources/tls/cert-manager";
import { disruptionBudget } from "../../../components/etcd-cluster/resources/members/disruption-budget";
import { clusterStateConfigMap } from "../../../components/etcd-cluster/resources/members/cluster-state";
import { egressPolicy, networkPolicy } from "../../../components/etcd-cluster/resources/network/policies";
import { rolloutJob } from "../../../components/etcd-cluster/resources/rollout/job";
import { scriptsFor } from "../../../components/etcd-cluster/resources/shared/scripts";
import { clientService, headlessService } from "../../../components/etcd-cluster/resources/network/services";
import { podTemplate, statefulSet } from "../../../components/etcd-cluster/resources/members/stateful-set";
import { KEYS } from "../../../components/etcd-cluster/settings/topics";
import { arbitraryArgs, SEED } from "../../support/unit/arbitrary-args";
import { validated, warningsOf } from "../../support/unit/validation";

const RUNS = 1000;
const scripts = scriptsFor("member");

/** The number of problems in the error, or undefined if the arguments are accepted. */
function refusalOf(args: EtcdClusterArgs): number | undefined {
    try {
        validated(args);
        return undefined;
    } catch (error) {
        assert.ok(pulumi.RunError.isInstance(error), `not a user-facing error: ${String(error)}`);
        const [head, ...lines] = error.message.split("\n");
        assert.equal(lines.pop(), "Nothing was changed.");
        assert.ok(lines.every((line) => /^ {2}.+ is .+(; allowed: .|\. .+\.$)/.test(line)));
        assert.match(head!, new RegExp(`has ${lines.length} problems?:$`));
        return lines.length;
    }
}

/** Builds the manifests. Secrets are left out because only their names depend on the arguments. */
function build(args: EtcdClusterArgs): unknown[] {
    const options = validated(args);
    const template = podTemplate(options, scripts, "token");
    const pure = [statefulSet(options, template), clusterStateConfigMap(options), disruptionBudget(options)];
    const more = [
        headlessService(options),
        networkPolicy(options),
        egressPolicy(options),
        clientService(options),
        memberAccess(options),
        rolloutAccess(options),
    ];
    const issued = options.tls === "cert-manager" ? [caCertificate, caIssuer, memberCertificate] : [];
    return [
        ...issued.map((manifest) => manifest(options)),
        ...pure,
        ...more,
        rolloutJob(options, "token", { generation: 1 }),
        warningsOf(args),
    ];
}

describe("arbitrary arguments", () => {
    it("produce either manifests or one error that lists every problem", async function () {
        this.timeout(120_000);
        const seen = new Set<string>();
        let accepted = 0;
        const property = fc.property(arbitraryArgs, (args) => {
            if (refusalOf(args) === undefined) {
                accepted++;
                Object.keys(args).forEach((key) => seen.add(key));
                assert.ok(build(args).every((object) => object !== undefined));
            }
        });
        await fc.assert(property, { seed: SEED, numRuns: RUNS });
        console.log(`      ${accepted} accepted, ${RUNS - accepted} refused`);
        // The test means little unless the generator produces both valid and invalid arguments.
        assert.ok(accepted >= 0.25 * RUNS && accepted <= 0.9 * RUNS, `${accepted} of ${RUNS} were accepted`);
        assert.deepEqual([...seen].sort(), [...KEYS].sort());
    });
});
