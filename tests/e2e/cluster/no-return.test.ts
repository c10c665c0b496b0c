// Something outside the stack changes, so that a member's new pod could not start. No serving member is stopped, and the doctor says why.
import assert from "node:assert/strict";

import { cli, cliOk, diagnosed, exits } from "../../support/e2e/cli";
import { kubectlWith } from "../../support/e2e/kubectl";
import { EtcdStack } from "../../support/e2e/stack";
import { TestCa, type CertificateFiles } from "../../support/shell/tls";

const SNAPSHOT = '"$TEST_WORK/no-return.db"';

describe("a member that could not return", () => {
    let stack: EtcdStack;
    let root: TestCa;
    let issuer: TestCa;
    let pods: string;

    const apply = (kind: string, name: string, fields: object) =>
        kubectlWith(
            JSON.stringify({ apiVersion: "v1", kind, metadata: { name, namespace: stack.namespace }, ...fields }),
            ...["apply", "-f", "-"],
        );
    const readPods = () => stack.kubectl("get", "pods", "-l", "app=etcd", "-o", "jsonpath={.items[*].metadata.uid}");

    /** A certificate with exactly the names that the manual requires, from an intermediate CA. */
    async function renew(other: object = {}, chain = (own: string) => own + issuer.pem): Promise<void> {
        const service = `${stack.name}.${stack.namespace}.svc`;
        const dnsNames = [service, `*.${service}.cluster.local`, `${service}.cluster.local`];
        const files = await issuer.sign({ commonName: "members", dnsNames, ipAddresses: [], ...other });
        const stringData: CertificateFiles = { ...files, "ca.crt": root.pem, "tls.crt": chain(files["tls.crt"]) };
        await apply("Secret", "own-tls", { stringData });
    }

    async function assertRefused(why: RegExp, ...commands: string[]): Promise<void> {
        for (const command of commands) {
            const { status, stderr } = await cli(stack, command);
            assert.equal(status, 3, `${command}\n${stderr}`);
            assert.match(stderr, why, command);
        }
    }

    async function assertUpdateRefused(why: RegExp): Promise<void> {
        await stack.configure({ restartTrigger: "now" });
        assert.match((await stack.preview()).text, why);
        const { ok, text } = await stack.up();
        await stack.unset("restartTrigger");
        assert.match(text, /refused, no member was stopped/);
        assert.match(text, why);
        assert.equal(ok, false);
    }

    before(async () => {
        stack = await EtcdStack.create({ tls: "secret", tlsSecret: "own-tls" });
        root = await TestCa.make();
        issuer = await root.intermediate();
        await renew();
        await stack.upped();
        await cliOk(stack, `snapshot save ${SNAPSHOT}`);
    });

    beforeEach(async () => (pods = await readPods()));
    after(() => stack?.remove());

    it("connect says at once which name the certificate lacks", async () => {
        const text = await exits(0, stack, `etcd-cluster -n ${stack.namespace} connect -- true`);
        assert.match(text, /covers neither 127\.0\.0\.1 nor localhost.*etcd-cluster etcdctl/s);
    });

    it("is not stopped under a LimitRange that refuses its pod", async () => {
        const why = /maximum memory usage per Container is 1Gi.*set resources/s;
        await apply("LimitRange", "narrow", { spec: { limits: [{ type: "Container", max: { memory: "1Gi" } }] } });
        try {
            const { problem, advice } = await diagnosed(stack, "pod-would-be-refused");
            assert.match(problem + advice, why);
            await assertRefused(why, "restart --yes", "member replace 1 --dry-run", "migrate tls generated --dry-run");
            await assertUpdateRefused(why);
            const restore = await cli(stack, `restore ${SNAPSHOT} --dry-run`);
            assert.match(restore.stderr, /Kubernetes refuses the pod of Job/);
            assert.match(restore.stderr, why);
            assert.equal(restore.status, 1);
            assert.equal(await readPods(), pods);
        } finally {
            await stack.kubectl("delete", "limitrange", "narrow");
        }
        // The events of the refused Job are still there.
        await cliOk(stack, `restore ${SNAPSHOT} --dry-run`);
    });

    it("is not stopped by the rollout of a template that was applied before the LimitRange", async () => {
        await stack.configure({ restartTrigger: "earlier" });
        await stack.upped("--target", `**:StatefulSet::*`);
        await apply("LimitRange", "narrow", { spec: { limits: [{ type: "Container", max: { memory: "1Gi" } }] } });
        try {
            assert.match((await stack.up()).text, /refused, no member was stopped: .*maximum memory usage/);
            assert.equal(await readPods(), pods);
        } finally {
            await stack.kubectl("delete", "limitrange", "narrow");
        }
        await stack.upped();
    });

    it("is not stopped with a renewed certificate that its peers would reject", async () => {
        const defects: [() => Promise<void>, RegExp][] = [
            [() => renew({}, (own) => own), /lacks an intermediate CA/],
            [() => renew({}, (own) => issuer.pem + own), /must begin with the members' own certificate/],
            [() => renew({ usages: ["server_auth"] }), /lacks the usage clientAuth/],
        ];
        for (const [spoil, why] of defects) {
            await spoil();
            assert.match((await diagnosed(stack, "certificate-unusable")).problem, why);
            await assertRefused(why, "restart 1 --yes");
        }
        await assertRefused(/clientAuth/, `restore ${SNAPSHOT} --dry-run`, "rotate root-password --dry-run");
        await assertUpdateRefused(/lacks the usage clientAuth/);
        assert.equal(await readPods(), pods);
    });

    it("is restarted once the certificate is correct, and connect uses its name localhost", async () => {
        const service = `${stack.name}.${stack.namespace}.svc`;
        await renew({ dnsNames: [service, `*.${service}.cluster.local`, `${service}.cluster.local`, "localhost"] });
        await cliOk(stack, "restart --yes");
        // The test's CA lasts one day. A defect would come before this finding.
        await diagnosed(stack, "certificate-expires");
        await cliOk(stack, "connect -- etcdctl get x");
    });
});
