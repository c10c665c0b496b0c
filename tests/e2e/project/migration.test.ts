// `migrate from` and `migrate back` in a program that has a protected resource, an unprotected one and an application.
import assert from "node:assert/strict";

import { Chart, FAILED, PAUSED, REFUSED, useChart } from "../../support/chart/chart";
import { NAME } from "../../support/chart/manifests";
import { createOwnStack, nextStep, recorded, withoutKubeconfig, writeProgram } from "../../support/e2e/own-project";

const OWN = `
const provider = new k8s.Provider("main", { kubeconfig: pulumi.secret(kubeconfig) });
const own = (name, opts = {}, labels = {}) =>
    new k8s.core.v1.ConfigMap(name, { metadata: { name, namespace, labels } }, { provider, ...opts });
own("protected", { protect: true });
own("unprotected");
own("drifted");
`;
const etcd = (args = "") =>
    `const etcd = etcdStack({ args: { namespace, replicas: 1, ${args} }, configNamespace: "db" }, { provider });`;
const application = (service: string) => `own("application", {}, { service: ${service} });`;

for (const [method, version] of Object.entries({ join: "3.6.4", copy: "3.5.14" })) {
    describe(`a ${method} into a program with resources of its own`, function () {
        const values = { version, replicas: 1, auth: true, leaseSeconds: 3600 };
        const chart = useChart(this, new Chart(values, {}, async () => withoutKubeconfig(await createOwnStack())));
        const write = (...parts: string[]) => writeProgram(chart.stack, [OWN, ...parts].join("\n"));
        let pause: { endpoint: string; back: string };

        it("refuses an argument that it must change", async () => {
            write(`own("removed");`);
            await chart.stack.upped();
            await chart.stack.kubectl("delete", "configmap", "drifted");
            write(etcd(`autoCompaction: new random.RandomString("unknown", { length: 1 }).result.apply(() => "1h")`));
            assert.match((await chart.run(chart.command, REFUSED)).text, /must change autoCompaction/);
        });

        it("refuses to delete a resource that the program no longer declares", async () => {
            write(etcd());
            const { text } = await chart.run(`${chart.command} --dry-run`, REFUSED);
            assert.match(text, /would also delete .*\n.*::removed\n.*commented out/);
            write();
            await chart.run(nextStep(text), 0);
        });

        it("pauses", async () => {
            write(etcd(), application("etcd.outputs.clientService"));
            pause = JSON.parse((await chart.run(`${chart.command} -o json`, PAUSED)).stdout);
            assert.match(pause.endpoint, new RegExp(`-client.${chart.stack.namespace}`));
        });

        it("goes back only once the application no longer depends on the new cluster", async () => {
            const { text } = await chart.run(pause.back, method === "join" ? REFUSED : FAILED);
            assert.match(text, /depend on the new cluster:\n.*::application\n/);
            write(etcd(), application(`"${NAME}"`));
            await chart.run(nextStep(text), 0);
            await chart.run(pause.back, 0);
            assert.deepEqual(await chart.memberNames(), [`${NAME}-0`]);
            await chart.application.worksAt(chart.endpoint);
        });

        it("has not destroyed, unprotected or refreshed any of the program's resources", async () => {
            const { stack } = chart;
            await stack.kubectl("get", "configmap", "protected", "unprotected", "application");
            assert.equal((await recorded(stack, "protected")).protect, true);
            assert.ok(await recorded(stack, "drifted"));
            assert.doesNotMatch(await stack.exported(), /"type": "etcd:/);
            assert.doesNotMatch((await chart.run("pulumi config", 0)).text, /db:|stack:/);
        });
    });
}
