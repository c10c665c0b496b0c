// Identifying the Kubernetes cluster of a kubeconfig, and refusing to move a stack to another one.
import assert from "node:assert/strict";
import * as fs from "fs";
import * as os from "os";
import * as path from "path";

import { stringify } from "yaml";

import { wrongClusterError } from "../../../components/etcd-cluster/update/guards/kubernetes-cluster";
import { targetOf } from "../../../components/etcd-cluster/util/kubernetes-target";
import { unnamedContextError, unnamedContextWarning } from "../../../stacks/named-context";

let directory: string;
beforeEach(() => void (directory = fs.mkdtempSync(path.join(os.tmpdir(), "kubeconfig-"))));
afterEach(() => fs.rmSync(directory, { recursive: true, force: true }));

const pem = (text: string) => `-----BEGIN CERTIFICATE-----\n${text}\n-----END CERTIFICATE-----\n`;
const base64 = (text: string) => Buffer.from(text).toString("base64");

/** A kubeconfig with one context per cluster, of the same name. By default the first is current. */
function kubeconfig(clusters: Record<string, object>, current: string | undefined = Object.keys(clusters)[0]): string {
    return stringify({
        "current-context": current,
        clusters: Object.entries(clusters).map(([name, cluster]) => ({ name, cluster })),
        contexts: Object.keys(clusters).map((name) => ({ name, context: { cluster: name, user: "u" } })),
    });
}

function writeFile(name: string, text: string): string {
    const file = path.join(directory, name);
    fs.writeFileSync(file, text);
    return file;
}

const A = { server: "https://a.example:6443", "certificate-authority-data": base64(pem("YQ==")) };
const B = { server: "https://b.example:6443", "certificate-authority-data": base64(pem("Yg==")) };

describe("the cluster of a kubeconfig", () => {
    const target = (text: string, settings: object = {}) => targetOf({ kubeconfig: text, ...settings }, {});

    it("comes from the stack's context, or otherwise from the current one", () => {
        const both = kubeconfig({ a: A, b: B });
        assert.deepEqual([target(both)?.context, target(both)?.server], ["a", A.server]);
        assert.equal(target(both, { context: "b" })?.server, B.server);
        assert.equal(target(both, { context: "a", cluster: "b" })?.server, B.server);
        assert.equal(target(both, { context: "c" }), undefined);
        assert.equal(target("{"), undefined);
        assert.equal(target(kubeconfig({}, "a")), undefined);
    });

    it("is identified by its CA and URL path, or by its address if it has no CA", () => {
        const id = (cluster: object) => target(kubeconfig({ a: cluster }))!.id;
        assert.match(id(A), /^ca:[0-9a-f]{16}$/);
        assert.equal(id({ ...A, server: "https://127.0.0.1:40123" }), id(A));
        assert.notEqual(id(A), id(B));
        assert.notEqual(id({ ...A, "certificate-authority-data": base64(pem("YQ==") + pem("Yg==")) }), id(A));
        const inOtherOrder = [pem("YQ==") + pem("Yg=="), `# first\n${pem("Yg==")}${pem("YQ==")}`].map((data) =>
            id({ ...A, "certificate-authority-data": base64(data) }),
        );
        assert.equal(inOtherOrder[0], inOtherOrder[1]);
        assert.notEqual(
            id({ ...A, server: "https://proxy.example/k8s/clusters/one" }),
            id({ ...A, server: "https://proxy.example/k8s/clusters/two" }),
        );
        assert.equal(id({ server: "192.0.2.1:6443" }), "192.0.2.1:6443");
        assert.equal(id({ server: "https://public.example/" }), "public.example");
        assert.notEqual(id({ server: "https://public.example:1" }), id({ server: "https://public.example:2" }));
    });

    it("is read as kubectl does: the first file that defines a name wins, and CA paths are relative to the file", () => {
        const first = writeFile("first", stringify({ "current-context": "b" }));
        const second = writeFile(
            "second",
            kubeconfig({ a: A, b: { server: B.server, "certificate-authority": "ca.crt" } }),
        );
        writeFile("ca.crt", pem("Yg=="));
        const KUBECONFIG = [first, path.join(directory, "missing"), directory, second].join(path.delimiter);
        const found = targetOf({}, { KUBECONFIG })!;
        assert.deepEqual(found, { context: "b", server: B.server, id: target(kubeconfig({ b: B }))!.id });
        fs.mkdirSync(path.join(directory, ".kube"));
        writeFile(".kube/config", kubeconfig({ a: A }));
        assert.equal(targetOf({}, { HOME: directory })?.server, A.server);
        assert.equal(targetOf({}, { HOME: path.join(directory, "nobody") }), undefined);
    });
});

describe("a stack", () => {
    const target = { context: "mine", server: "https://a.example", id: "ca:a" };

    it("that names no context is refused with the command to set one", () => {
        assert.match(
            unnamedContextError(target),
            /^refused, nothing was created: [^]*\n {2}pulumi config set kubernetes:context mine$/,
        );
        assert.match(unnamedContextError(), /\n {2}pulumi config set kubernetes:context NAME$/);
        assert.match(unnamedContextWarning({ ...target, context: "it's mine" }), /kubernetes:context 'it'\\''s mine'$/);
    });

    const selected = { target, isExplicit: false, accepted: [] };

    it("stays on the cluster that it has recorded", () => {
        assert.equal(wrongClusterError("ca:a", selected, false), undefined);
        assert.equal(wrongClusterError("none", selected, false), undefined);
        assert.match(
            wrongClusterError("ca:b", selected, true)!,
            /nothing was changed: this stack is on the Kubernetes cluster ca:b, but context mine leads to ca:a/,
        );
        assert.match(wrongClusterError("ca:b", { ...selected, target: undefined }, false)!, /selects no cluster/);
    });

    it("without a record stays on the cluster that has its objects", () => {
        assert.equal(wrongClusterError(undefined, selected, true), undefined);
        assert.match(wrongClusterError(undefined, selected, false)!, /leads to ca:a .* objects cannot be found/);
    });

    it("accepts the IDs in stack:kubernetesCluster, and keeps those of its other components", () => {
        assert.match(
            wrongClusterError("ca:b", { ...selected, accepted: ["ca:c"] }, true)!,
            /\n {2}pulumi config set stack:kubernetesCluster ca:c,ca:a\n/,
        );
        for (const recorded of ["ca:b", undefined]) {
            assert.equal(wrongClusterError(recorded, { ...selected, accepted: ["ca:c", "ca:a"] }, false), undefined);
        }
    });
});
