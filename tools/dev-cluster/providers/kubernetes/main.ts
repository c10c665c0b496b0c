// A stand-in for the official Kubernetes provider, for machines that cannot download it. It copies the official
// behavior for a few resource types, and rejects everything else with an explicit error.
import { isDeepStrictEqual } from "node:util";
import type { Change, Difference, Provider } from "../shared/provider";
import { serveProvider } from "../shared/serve-provider";
import { type Properties, reveal } from "../shared/values";
import { check } from "./check";
import { type Cluster, connect } from "./cluster";
import { configFailures, parseSettings, storedClusterOf, type Settings } from "./config";
import type { Context } from "./context";
import { create } from "./create";
import { diff } from "./diff";
import { read } from "./read";
import { remove } from "./remove";
import { update } from "./update";

/**
 * Like the official provider, replaces every resource if anything in the selected cluster entry of a stored kubeconfig changes,
 * unless `clusterIdentifier` stays the same.
 */
function diffConfig(olds: Properties, news: Properties): Difference {
    const changes: Record<string, Change> = {};
    for (const key of new Set([...Object.keys(olds), ...Object.keys(news)])) {
        if (JSON.stringify(reveal(olds[key] ?? null)) !== JSON.stringify(reveal(news[key] ?? null))) {
            changes[key] = { kind: !(key in olds) ? "add" : !(key in news) ? "delete" : "update", replace: false };
        }
    }
    const before = parseSettings(olds);
    const after = parseSettings(news);
    const other = otherCluster(before, after);
    for (const key of other.filter((name) => changes[name])) {
        changes[key] = { ...(changes[key] as Change), replace: true };
    }
    return { changes };
}

function otherCluster(before: Settings, after: Settings): string[] {
    if (before.clusterIdentifier && after.clusterIdentifier) {
        return before.clusterIdentifier === after.clusterIdentifier ? [] : ["clusterIdentifier"];
    }
    const entries = [before, after].map(storedClusterOf);
    const known = entries.every((entry) => entry !== undefined);
    return known && !isDeepStrictEqual(entries[0], entries[1]) ? ["kubeconfig", "context", "cluster"] : [];
}

const TEXT = { type: "string" };

/** Only enough for a YAML program to declare an explicit provider. */
const SCHEMA = {
    name: "kubernetes",
    provider: { inputProperties: { kubeconfig: TEXT, context: TEXT, cluster: TEXT } },
};

serveProvider((log) => {
    const stop = new AbortController();
    let cluster: Cluster | undefined;
    const configured = (): Cluster => {
        if (!cluster) {
            throw new Error("the plugin was not configured");
        }
        return cluster;
    };
    const context = (): Context => ({ cluster: configured(), log, cancelled: stop.signal });
    const provider: Provider = {
        version: "4.34.2",
        schema: SCHEMA,
        checkConfig: (news) => ({ inputs: news, failures: configFailures(news) }),
        diffConfig,
        configure: async (config) => {
            cluster = await connect(config);
        },
        check: (request) => check(request, configured()),
        diff: (request) => diff(context(), request),
        create: (request) => create(context(), request),
        read: (request) => read(context(), request),
        update: (request) => update(context(), request),
        delete: (request) => remove(context(), request),
        cancel: () => stop.abort(),
    };
    return provider;
});
