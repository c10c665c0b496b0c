/** `etcd-cluster check` on a new kind cluster. It needs neither Linux nor root. */
import * as path from "path";

import { createKindCluster, openKindCluster } from "../dev-cluster/kind";
import { CHECKOUT } from "../support/paths";
import { pulumiEnvironment } from "../toolchain/pulumi";
import { withTools } from "./environment";
import { TestCluster } from "./test-cluster";
import type { Prepared, Tier } from "./tier";

async function prepare(work: string): Promise<Prepared> {
    await createKindCluster(work, "For the tests that need no cluster: npm test -- unit");
    const { context, kubeconfig, kubectl } = await openKindCluster(work, "npm test -- check");
    // The check brings its own state and passphrase.
    const env = withTools({ kubectl }, await pulumiEnvironment(work, ""));
    const argv = [process.execPath, path.join(CHECKOUT, "cli/bin/etcd-cluster"), "check", "--context", context];
    return { argv, env: { ...env, KUBECONFIG: kubeconfig }, isOneTest: true };
}

export const check: Tier = {
    name: "check",
    // A missing engine is a failure. Otherwise `npm test` could pass without starting etcd.
    unavailable: () => undefined,
    open: () => {
        const place = new TestCluster("check");
        return { prepare: async () => prepare(await place.workDirectory()), cleanUp: () => place.remove() };
    },
};
