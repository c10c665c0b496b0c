/** Checks that each pod has the settings, mounts and scripts of its StatefulSet revision. */
import assert from "node:assert/strict";
import * as fs from "fs";
import { parseTar } from "nanotar";
import * as path from "path";
import { gunzipSync } from "zlib";

import { CHECKOUT } from "../../../tools/support/paths";
import { mountedIn } from "../../support/e2e/disks";
import { waitFor } from "../../support/shell/wait";
import { podOf } from "./pods";
import type { World } from "./world";

interface Template {
    spec: {
        containers: unknown;
        volumes: { name: string; projected?: { sources: { configMap: { name: string } }[] } }[];
    };
}
type Pod = Template & { metadata: { name: string; labels: Record<string, string> } };
type Revision = { metadata: { name: string }; data: { spec: { template: Template } } };
type ConfigMap = { metadata: { name: string }; binaryData: Record<string, string> };

/** The name of the scripts ConfigMap of a pod or template. */
const scriptsOf = ({ spec: { volumes } }: Template) =>
    volumes.find(({ name }) => name === "packed-scripts")!.projected!.sources[0]!.configMap.name;

function unpack({ binaryData }: ConfigMap): Record<string, string> {
    const archive = gunzipSync(Buffer.from(Object.values(binaryData)[0]!, "base64"));
    return Object.fromEntries(parseTar(archive).map(({ name, text }) => [name, text]));
}

/** The fields of a pod that its revision determines. */
const essence = (template: Template) => {
    const [{ image, command, env, resources, volumeMounts }] = template.spec.containers as [Record<string, unknown>];
    const mounts = (volumeMounts as { name: string }[]).filter(({ name }) => !name.startsWith("kube-api-access"));
    // Compare only the CPU request: Kubernetes defaults a pod's missing request to its limit.
    const { requests, limits } = resources as Record<string, Record<string, string>>;
    return JSON.stringify([scriptsOf(template), image, command, env, requests!.cpu, limits, mounts]);
};

export class Revisions {
    /** The scripts of each revision, as first observed. */
    private readonly scripts = new Map<string, Record<string, string>>();

    constructor(private readonly world: World) {}

    /**
     * Asserts that every pod matches its revision, and that the revision's scripts exist and are unchanged. Returns the
     * revisions by ordinal.
     */
    async look(): Promise<string[]> {
        const pods = await this.list<Pod>("pods");
        const revisions = await this.list<Revision>("controllerrevisions");
        const configMaps = await this.list<ConfigMap>("configmaps");
        return pods.map((pod) => {
            const name = pod.metadata.labels["controller-revision-hash"]!;
            const { template } = revisions.find(({ metadata }) => metadata.name === name)!.data.spec;
            assert.equal(essence(pod), essence(template), `${pod.metadata.name} does not match revision ${name}`);
            const scripts = configMaps.find(({ metadata }) => metadata.name === scriptsOf(template));
            const whose = `the scripts of revision ${name}, used by ${pod.metadata.name}`;
            assert.ok(scripts, `${whose}, are gone: ${scriptsOf(template)}`);
            const current = unpack(scripts);
            const first = this.scripts.get(name) ?? current;
            this.scripts.set(name, first);
            const changed = Object.keys(first).filter((key) => first[key] !== current[key]);
            assert.deepEqual(changed, [], `${whose}, have changed in ${scriptsOf(template)}`);
            return name;
        });
    }

    /** Waits until the revisions satisfy `condition`. A failed assertion ends the wait at once. */
    async until(what: string, condition: (revisions: string[]) => Promise<boolean>): Promise<string[]> {
        const look = async () => {
            const revisions = await this.look();
            return (await condition(revisions)) ? revisions : undefined;
        };
        const wrong = (error: unknown) => {
            if (error instanceof assert.AssertionError) {
                return error;
            }
            throw error;
        };
        const seen = await waitFor(what, () => look().catch(wrong), { limit: 300, interval: 200 });
        if (seen instanceof Error) {
            throw seen;
        }
        return seen;
    }

    /**
     * Waits for a pod to run, and compares its mounted scripts with those of its revision. Reads them on the node,
     * because `kubectl exec` could reach the container of the previous pod with the same name.
     */
    async runsItsOwn(ordinal: number): Promise<void> {
        const { stack } = this.world;
        const { name, uid } = await waitFor(
            `pod ${ordinal} to run`,
            async () => {
                const pod = await podOf(this.world, ordinal);
                return pod.containerId === "" ? undefined : pod;
            },
            { limit: 120 },
        );
        await this.look();
        const label = "jsonpath={.metadata.uid} {.metadata.labels.controller-revision-hash}";
        const [now, revision] = (await stack.kubectl("get", "pod", name, "-o", label)).split(" ");
        assert.equal(now, uid, `${name} was replaced meanwhile`);
        const { node } = await podOf(this.world, ordinal);
        const there = fs.readFileSync(path.join(mountedIn(node, uid, "toolbox"), "scripts/lib/env.sh"), "utf8");
        const shipped = this.scripts.get(revision!)!["lib/env.sh"]!;
        assert.equal(there, shipped, `${name} does not run the scripts of its revision ${revision}`);
    }

    private async list<T>(kind: string): Promise<T[]> {
        const { stack } = this.world;
        const text = await stack.kubectl("get", kind, "-l", `app=etcd,k8s-app=${stack.name}`, "-o", "json");
        return (JSON.parse(text) as { items: T[] }).items;
    }
}

let programs = 0;

/** Copies this checkout's program and edits one script, by default by adding a comment. Returns the directory. */
export function otherScripts(script = "lib/env.sh", edit = (text: string) => `${text}# ${programs}\n`): string {
    const directory = path.join(process.env.TEST_WORK!, `program-${++programs}`);
    const parts = ["backup-restore", "components", "etcd-client", "stacks", "index.ts", "package.json", "Pulumi.yaml"];
    for (const part of [...parts, "tsconfig.json", "tsconfig.pulumi.json"]) {
        fs.cpSync(path.join(CHECKOUT, part), path.join(directory, part), { recursive: true });
    }
    fs.symlinkSync(path.join(CHECKOUT, "node_modules"), path.join(directory, "node_modules"));
    const file = path.join(directory, "components/etcd-cluster/scripts", script);
    const text = fs.readFileSync(file, "utf8");
    assert.notEqual(edit(text), text, `the edit did not change ${script}`);
    fs.writeFileSync(file, edit(text));
    return directory;
}
