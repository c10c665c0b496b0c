// Times the same operations on the legacy plain-YAML StatefulSet in tests/support/e2e/plain-yaml.ts.
import { legacyManifests } from "../../support/e2e/plain-yaml";
import { kubectl, kubectlWith } from "../../support/e2e/kubectl";
import { waitFor } from "../../support/shell/wait";
import type { Figures } from "./report";

const NAMESPACE = "etcd-by-hand";
const NAME = "etcd";
const PORT = 32379;
/** Members beyond the first three sleep for a minute before they join. */
const PATIENCE = { limit: 600, interval: 200 };

const inside = (...args: string[]) => kubectl("--namespace", NAMESPACE, ...args);

/** Waits until that many members are in the member list and healthy. */
const serving = (replicas: number) =>
    waitFor(
        `${replicas} members`,
        async () => {
            const list = await inside("exec", `${NAME}-0`, "--", "sh", "-c", "ETCDCTL_API=3 etcdctl member list");
            const started = list.split("\n").filter((line) => line.includes(", started,")).length;
            const urls = Array.from(
                { length: replicas },
                (_, i) => `http://${NAME}-${i}.${NAME}.${NAMESPACE}.svc.cluster.local:2379`,
            );
            const healthy = await Promise.all(urls.map(async (url) => (await fetch(`${url}/health`)).ok));
            return started === replicas && healthy.every(Boolean);
        },
        PATIENCE,
    );

/** `names` are the measurement names used for this program, so that both results share a table row. */
export async function measureLegacyYaml(
    figures: Figures,
    names: { made: string; up: string; down: string },
): Promise<void> {
    await kubectl("create", "namespace", NAMESPACE);
    try {
        const list = { apiVersion: "v1", kind: "List", items: legacyManifests(NAME, NAMESPACE, PORT) };
        await figures.seconds(names.made, "legacy", async () => {
            await kubectlWith(JSON.stringify(list), "apply", "-f", "-");
            await serving(3);
        });
        for (const [what, replicas] of [
            [names.up, 5],
            [names.down, 3],
        ] as const) {
            await figures.seconds(what, "legacy", async () => {
                await inside("scale", "statefulset", NAME, `--replicas=${replicas}`);
                await serving(replicas);
            });
        }
    } finally {
        await kubectl("delete", "namespace", NAMESPACE, "--wait=false");
    }
}
