// Gatekeeper's K8sUniqueServiceSelector refuses a Service whose selector another one has. AKS Automatic enforces a variant of it.
import assert from "node:assert/strict";

import type { V1Service, V1StatefulSet } from "@kubernetes/client-node";

import { EtcdCluster, type EtcdClusterArgs } from "../../../components";
import { labelsOf } from "../../../components/etcd-cluster/names";
import { mockEngine, settled } from "../../support/unit/mocks";

type Labels = Record<string, string>;

const NAME = "infra-etcd-cluster";
const POD_NAME = "statefulset.kubernetes.io/pod-name";
/** The labels that the pods of every earlier version have, and those of an adopted StatefulSet. */
const OLD_POD = { ...labelsOf(NAME), [POD_NAME]: `${NAME}-0` };
const EVERY_SERVICE: EtcdClusterArgs = { stableAddresses: true, memberServices: { type: "NodePort" } };

const selects = (selector: Labels, labels: Labels): boolean =>
    Object.entries(selector).every(([key, value]) => labels[key] === value);

async function register(args: EtcdClusterArgs) {
    const registered = mockEngine();
    new EtcdCluster("etcd", { tls: "off", ...args });
    await settled();
    const services = registered
        .filter(({ type }) => type.endsWith(":Service"))
        .map(({ inputs, options }) => ({
            name: (inputs as V1Service).metadata!.name!,
            selector: (inputs as V1Service).spec!.selector!,
            ignored: options.ignoreChanges,
        }));
    const podsOf = (kind: RegExp): Labels[] =>
        registered
            .filter(({ type }) => kind.test(type))
            .map(({ inputs }) => (inputs as V1StatefulSet).spec!.template.metadata!.labels!);
    const member = { ...podsOf(/:StatefulSet$/)[0], [POD_NAME]: `${NAME}-0` };
    return { services, member, others: podsOf(/:(Job|Deployment)$/) };
}

describe("the selectors of the Services", () => {
    const OF_FIRST_MEMBER = [NAME, `${NAME}-0`, `${NAME}-client`, `${NAME}-member-0`];
    const selecting = (services: { name: string; selector: Labels }[], pod: Labels): string[] =>
        services
            .filter(({ selector }) => selects(selector, pod))
            .map(({ name }) => name)
            .sort();

    it("all differ, and select the members but no other pod", async () => {
        const { services, member, others } = await register(EVERY_SERVICE);
        const flattened = services.map(({ selector }) => Object.entries(selector).sort().join());
        assert.deepEqual(flattened, [...new Set(flattened)]);
        assert.deepEqual(selecting(services, member), OF_FIRST_MEMBER);
        assert.deepEqual(
            others.flatMap((pod) => selecting(services, pod)),
            [],
        );
    });

    it("gain no label in an update that the running pods lack", async () => {
        const { services } = await register(EVERY_SERVICE);
        const updated = services.map(({ name, selector, ignored }) => {
            const kept = Object.entries(selector).filter(([key]) => !ignored.includes(`spec.selector["${key}"]`));
            return { name, selector: Object.fromEntries(kept) };
        });
        assert.deepEqual(selecting(updated, OLD_POD), OF_FIRST_MEMBER);
    });

    it("select the pods of an adopted StatefulSet", async () => {
        const { services } = await register({ adopt: true, version: "3.5.37" });
        assert.deepEqual(selecting(services, OLD_POD), [NAME, `${NAME}-client`]);
    });
});
