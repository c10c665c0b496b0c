// Two faults at once. The test runs only what the doctor prints, and removes an outside cause only once the doctor has named it.
import assert from "node:assert/strict";
import { randomUUID } from "crypto";
import * as fs from "fs";

import type { Finding } from "../../../cli/diagnosis/finding";
import { cli, cliOk, shell } from "../../support/e2e/cli";
import { freeze, volumeOf } from "../../support/e2e/disks";
import { EtcdView } from "../../support/e2e/etcd";
import { EtcdStack } from "../../support/e2e/stack";
import { login, put } from "../../support/shell/client";
import { waitFor } from "../../support/shell/wait";

interface Fault {
    /** The finding that names it. */
    id: string;
    /** What a person does about it if the advice of the first finding asks for that. */
    remove?(first: Finding): unknown;
    cleanUp?(): Promise<void>;
}

describe("etcd-cluster doctor leads out of", function () {
    this.bail(true);
    let stack: EtcdStack;
    let view: EtcdView;
    let changedPassword: string;

    const kill = (ordinal: number) =>
        stack.kubectl("delete", "pod", `${stack.name}-${ordinal}`, "--grace-period=0", "--force");

    async function fill(key: () => string): Promise<Fault> {
        const token = await login(view.endpoint, view.password);
        await assert.rejects(async () => {
            for (;;) {
                await put(view.endpoint, key(), "x".repeat(500_000), token);
            }
        }, /database space exceeded/);
        return { id: "database-full" };
    }

    const FAULTS = {
        "a full quota": () => fill(() => "large"),
        "a quota full of live keys": () => fill(() => `old/${randomUUID()}`),
        async "a missing member"() {
            const volume = await stack.kubectl(
                "get",
                "pvc",
                `datadir-${stack.name}-1`,
                "-o",
                "jsonpath={.spec.volumeName}",
            );
            await stack.kubectl("delete", "pv", volume, "--wait=false");
            await stack.kubectl("patch", "pv", volume, "--type=merge", "-p", '{"metadata":{"finalizers":null}}');
            await kill(1);
            return { id: "member-unschedulable" };
        },
        async "an unmountable volume"() {
            const volume = await volumeOf(stack, 0);
            fs.renameSync(volume, `${volume}-away`);
            await kill(0);
            const remove = async ({ id }: Finding) => {
                if (id === "no-quorum") {
                    fs.renameSync(`${volume}-away`, volume);
                    await stack.kubectl(
                        "wait",
                        "--for=condition=Ready",
                        `pod/${stack.name}-0`,
                        `pod/${stack.name}-2`,
                        "--timeout=300s",
                    );
                }
            };
            return { id: "volume-unmountable", remove };
        },
        "a hung disk": async () => ({ id: "disk-hung", cleanUp: await freeze(await volumeOf(stack, 2)) }),
        async "a failed rollout"() {
            await stack.configure({ version: "3.7.5", image: "etcd.invalid/etcd:none", imagePullPolicy: "Never" });
            const { text } = await stack.up();
            // Pulumi prints the diagnostics of different resources in random order.
            assert.match(text, /^ +error: the Job \S+ failed: .*cannot be pulled.*pulumi up again/m);
            const remove = async ({ id }: Finding) => {
                for (const key of id === "rollout-failed" || id === "image"
                    ? ["version", "image", "imagePullPolicy"]
                    : []) {
                    await stack.unset(key);
                }
            };
            return { id: "rollout-failed", remove };
        },
        /** The shortest lifetime is an hour, so this moves the date in the state and in the ConfigMap. */
        async "an expired client certificate"() {
            const end = new Date().toISOString();
            const state = JSON.parse(await stack.exported());
            const resource = (pattern: RegExp) =>
                state.deployment.resources.find(({ urn }: { urn: string }) => pattern.test(urn));
            resource(/LocallySignedCert::.*orders/).outputs.validityEndTime = end;
            await stack.imported(JSON.stringify(state));
            const patch = { data: { expiries: JSON.stringify({ "the certificate of client orders": end }) } };
            await stack.kubectl("patch", "configmap", `${stack.name}-certificates`, "-p", JSON.stringify(patch));
            return { id: "certificate-expired" };
        },
        async "a wrong password"() {
            changedPassword = randomUUID();
            await cliOk(stack, "etcdctl -- user passwd root --interactive=false", `${changedPassword}\n`);
            return { id: "wrong-root-password" };
        },
    } satisfies Record<string, () => Promise<Fault>>;

    /** The findings, once the doctor no longer says to wait for any of them. */
    function diagnosis(): Promise<Finding[]> {
        let output = "";
        const read = async () => {
            output = (await cli(stack, "doctor -o json")).stdout;
            const findings: Finding[] = JSON.parse(output).findings;
            return findings.some(({ id }) => id === "starting" || id === "cannot-see") ? undefined : findings;
        };
        return waitFor("advice", read, { limit: 420, interval: 5000, report: () => output });
    }

    /** A step may fail, as `pulumi up` does while a member is missing. The doctor must then know the next one. */
    async function followAdvice(faults: Fault[]): Promise<void> {
        const transcript: string[] = [];
        const named = new Set<string>();
        for (let findings = await diagnosis(); findings[0]; findings = await diagnosis()) {
            const { id, advice = "" } = findings[0];
            // The other choice would leave the later pairs a larger quota.
            const next = /^To delete keys instead: (.*)/m.exec(advice)?.[1] ?? findings[0].next;
            assert.ok(transcript.length < 4, `${transcript.join("\n")}\n${JSON.stringify(findings)}`);
            findings.forEach((finding) => named.add(finding.id));
            for (const fault of faults.filter((each) => named.has(each.id))) {
                await fault.remove?.(findings[0]);
            }
            const answer = id === "wrong-root-password" ? changedPassword : stack.name;
            const { status, stdout, stderr } = await shell(
                stack,
                next
                    .replace("PREFIX", "old/")
                    .replace("snapshot save ", `snapshot save ${process.env.TEST_WORK}/${randomUUID()}`),
                `${answer}\n`,
            );
            console.log(`      ${id}: ${next}: exit ${status}`);
            transcript.push(`${next}\n${stdout.slice(-2000)}${stderr}`);
            assert.ok(status !== 2 && status !== 3, transcript.join("\n"));
        }
        assert.deepEqual(
            faults.filter(({ id }) => !named.has(id)),
            [],
        );
    }

    before(async () => {
        stack = await EtcdStack.create({ quotaBackendBytes: "32Mi", clients: { orders: { admin: true } } });
        await stack.upped();
        view = await EtcdView.of(stack);
    });

    after(() => stack?.remove());

    const PAIRS: (keyof typeof FAULTS)[][] = [
        ["a full quota", "a missing member"],
        ["a quota full of live keys", "an unmountable volume"],
        ["a full quota", "a wrong password"],
        ["an expired client certificate", "a missing member"],
        ["a hung disk", "an expired client certificate"],
        ["a missing member", "an unmountable volume"],
        ["a failed rollout", "a full quota"],
        ["an expired client certificate", "a wrong password"],
        ["a full quota", "an expired client certificate"],
        ["a wrong password", "a missing member"],
    ];
    for (const pair of PAIRS) {
        it(pair.join(" and "), async () => {
            const writer = view.writer();
            const faults: Fault[] = [];
            try {
                await waitFor("a write", () => writer.acknowledged.size > 0);
                for (const name of pair) {
                    faults.push(await FAULTS[name]());
                }
                await followAdvice(faults);
            } finally {
                await Promise.all([writer.stop(), ...faults.map((fault) => fault.cleanUp?.())]);
            }
            await view.complete(3);
            assert.deepEqual(await writer.lost(view.endpoint), []);
            await cliOk(stack, "etcdctl -- del --prefix writer/");
            await cliOk(stack, "etcdctl -- put writes work");
        });
    }
});
