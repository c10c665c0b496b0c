// Each minor of etcd that the settings allow, from the first member to the last: what the scripts ask of etcd is not the same in all of them. Upgrades
// and the way back are cases 34 and 34b of the fault matrix. Writes docs/versions.md when all have passed.
import assert from "assert";
import * as fs from "fs";
import * as path from "path";

import { IMAGES, otherTag } from "../../../tools/dev-cluster/kubernetes/images";
import { commit } from "../../../tools/support/commit";
import { ETCD, KUBERNETES, OTHER_ETCDS } from "../../../tools/toolchain/pins";
import { loseDiskOf } from "../../support/e2e/disks";
import { EtcdView } from "../../support/e2e/etcd";
import { EtcdStack, type Settings } from "../../support/e2e/stack";
import { login } from "../../support/shell/client";

const PAGE = path.join(__dirname, "../../../docs/versions.md");
const VERSIONS = [...Object.keys(OTHER_ETCDS), ETCD].sort();
const STEPS = ["three members, TLS", "to five", "back to three", "a lost disk", "another password"];

/** The oldest is published as a module only in a patch that is older than any that users may run. */
const settingsOf = (version: string): Settings =>
    version.startsWith("3.4.")
        ? { version: "3.4.42", allowVulnerableVersion: "true", image: IMAGES[otherTag(version)]!.name }
        : { version };

/** The hash of each member's data at that revision. etcd 3.4 tells it to etcdctl alone. */
const hashes = (stack: EtcdStack, revision: number) =>
    Promise.all(
        [0, 1, 2].map(async (ordinal) => {
            const asked = ["/toolbox/sh", "/scripts/etcdctl.sh", "endpoint", "hashkv", `--rev=${revision}`];
            const said = await stack.kubectl("exec", `${stack.name}-${ordinal}`, "-c", "etcd", "--", ...asked);
            return said.split(", ").at(-1);
        }),
    );

describe("etcd", () => {
    const rows: string[] = [];

    for (const version of VERSIONS) {
        it(`${version} forms a cluster, grows, shrinks, heals and changes its password`, async () => {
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
                    assert.notDeepEqual(await view.complete(3), before, "another member has taken its place");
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
                rows.push(`| ${version} | ${took.join(" | ")} |`);
            });
        });
    }

    after("the page", () => {
        if (rows.length === VERSIONS.length) {
            fs.writeFileSync(PAGE, text(rows));
        }
    });
});

const text = (rows: string[]) => `# Versions of etcd

Each minor that [\`version\`](../README.md#configuration) allows was taken through the same steps on a real Kubernetes, with clients that wrote all the time. No acknowledged write was lost, and
all members had the same data at the end. The seconds are those of the whole \`pulumi up\`, or until the pod was Ready.

Made by \`npm run test:drills -- --grep 'etcd 3'\` on ${new Date().toISOString().slice(0, 10)}, ${commit()}, with Kubernetes ${KUBERNETES}.

| etcd | ${STEPS.join(" | ")} |
|---|${STEPS.map(() => "---|").join("")}
${rows.join("\n")}

Upgrades from the oldest to the newest under load, and the way back, are cases 34 and 34b of [the fault matrix](reliability.md), which says when each ran last.
`;
