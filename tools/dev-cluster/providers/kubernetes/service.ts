// Checks a Service's load balancer address and its endpoints.
import { isPlainObject, type PlainObject } from "../shared/values";
import { findLive, type Target } from "./apply";
import { nested, objects } from "./state";
import type { Judgement } from "./wait";

const NO_PODS =
    "Service does not target any Pods. Selected Pods may not be ready, or field '.spec.selector' may not match " +
    "labels on any Pods";
const NO_ADDRESS = "Service was not allocated an IP address; does your cloud provider support this?";

/** A created or updated Service is ready with its first endpoint. */
export async function judgeService(target: Target, live: PlainObject): Promise<Judgement> {
    const hasPods = !needsPods(live) || (await subsetsOf(target)).length > 0;
    return {
        done: hasAddress(live) && hasPods,
        progress: hasPods
            ? "[2/3] Attempting to allocate IP address to Service"
            : "[1/3] Finding Pods to direct traffic to",
        problems: () => [...(hasPods ? [] : [NO_PODS]), ...(hasAddress(live) ? [] : [NO_ADDRESS])],
    };
}

/** In a refresh, one unready endpoint makes a Service unhealthy, but having no endpoints does not. */
export async function serviceHealth(target: Target, live: PlainObject): Promise<Judgement> {
    const subsets = needsPods(live) ? await subsetsOf(target) : [];
    const unready = subsets.flatMap((subset) => objects(subset["notReadyAddresses"]));
    const problems = [
        ...unready.map((address) => `endpoint ${String(address["ip"])} is not ready`),
        ...(hasAddress(live) ? [] : [NO_ADDRESS]),
    ];
    return { done: problems.length === 0, problems: () => problems };
}

function hasAddress(service: PlainObject): boolean {
    const ingress = objects(nested(service, "status", "loadBalancer", "ingress"));
    return nested(service, "spec", "type") !== "LoadBalancer" || ingress.length > 0;
}

function needsPods(service: PlainObject): boolean {
    const selector = nested(service, "spec", "selector");
    const selects = isPlainObject(selector) && Object.keys(selector).length > 0;
    const headless = nested(service, "spec", "clusterIP") === "None";
    return selects && !headless && nested(service, "spec", "type") !== "ExternalName";
}

async function subsetsOf(service: Target): Promise<PlainObject[]> {
    const type = { ...service.type, kind: "Endpoints", plural: "endpoints" };
    return objects(nested(await findLive({ ...service, type }), "subsets"));
}
