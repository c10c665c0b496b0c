// Takes each supported etcd minor version through the same steps, because the scripts use etcd differently in each.
// Upgrades and downgrades are cases 34 and 34b of the fault matrix.
import assert from "node:assert/strict";

import { IMAGES, otherTag } from "../../../tools/dev-cluster/kubernetes/images";
import { ETCD, OTHER_ETCDS } from "../../../tools/toolchain/pins";
import { loseDiskOf } from "../../support/e2e/disks";
import { EtcdView } from "../../support/e2e/etcd";
import { EtcdStack, type Settings } from "../../support/e2e/stack";
import { login } from "../../support/shell/client";

const VERSIONS = [...Object.keys(OTHER_ETCDS), ETCD].sort();
const STEPS = ["create 3 members", "scale to 5", "scale to 3", "replace a lost disk", "rotate the password"];

/** The program refuses the only 3.4 patch that is available as a Go module, so that image is declared as an allowed patch. */
const settingsOf = (version: string): Settings =>
    version.startsWith("3.4.")
        ? { version: "3.4.42", allowVulnerableVersion: "true", image: IMAGES[otherTag(version)]!.name }
        : { version };

/** The hash of each member's data at a revision. etcd 3.4 reports it only through etcdctl. */
const hashes = (stack: EtcdStack, revision: number) =>
    Promise.all(
        [0, 1, 2].map(async (ordinal) => {
            const asked = ["/toolbox/sh", "/scripts/etcdctl.sh", "endpoint", "hashkv", `--rev=${revision}`];
            const said = await stack.kubectl("exec", `${stack.name}-${ordinal}`, "-c", "etcd", "--", ...asked);
            // The endpoint comes first. Newer versions print the revision after the hash.
            return said.split(", ")[1];
        }),
    );

describe("etcd", () => {
    for (const version of VERSIONS) {
        it(`${version} bootstraps, scales, replaces a lost disk and rotates the root password`, async () => {
            await EtcdStack.with({ replicas: 3, tls: "generated", ...settingsOf(version) }, async (stack) => {
                const took: string[] = [];
                const step = async (work: () => Promise<unknown>) => {
                    const begun = performance.now();
                    await work();
                    took.push(`${((performance.now() - begun) / 1000).toFixed(0)} s`);
                };
                await step(() => stack.upped());
                const view = await EtcdView.of(stack);
                const { etcdserver } = (await (await fetch(`${view.endpoint}/version`)).json()) as {
                    etcdserver: string;
                };
                assert.equal(etcdserver, version);
                const writer = view.writer();
                for (const replicas of [5, 3]) {
                    await step(async () => {
                        await stack.configure({ replicas });
                        await stack.upped();
                        await view.complete(replicas);
                    });
                }
                await step(async () => {
                    const before = await view.members();
                    await loseDiskOf(stack, 1);
                    await stack.kubectl("wait", "--for=create", `pod/${stack.name}-1`, "--timeout=120s");
                    await stack.kubectl("wait", "--for=condition=Ready", `pod/${stack.name}-1`, "--timeout=300s");
                    assert.notDeepEqual(await view.complete(3), before, "a new member has replaced the old one");
                });
                await writer.stop();
                assert.deepEqual(await writer.lost(view.endpoint), []);
                assert.equal(new Set(await hashes(stack, await view.revision())).size, 1);
                await step(async () => {
                    await stack.configureSecret("previousRootPassword", view.password);
                    await stack.configureSecret("rootPassword", "another-password");
                    await stack.upped();
                });
                await login(view.endpoint, "another-password");
                await assert.rejects(login(view.endpoint, view.password), /authentication failed/);
                console.log(`      etcd ${version}: ${STEPS.map((name, i) => `${name} ${took[i]}`).join(", ")}`);
            });
        });
    }
});
