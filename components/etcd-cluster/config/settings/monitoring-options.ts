/** What `monitoring` may be, and what it comes to with its defaults. */
import type { EtcdMonitoring } from "../../args";
import { isLabels, isOneOf, isRecord, isText, type Check } from "../validation/checks";
import { brokenParts, type Parts } from "../validation/parts";
import type { Problem } from "../validation/problem";
import { LABELS } from "./setting";

/** As the objects of Kubernetes are made of it. */
export interface Monitoring {
    labels: Record<string, string>;
    /** Stands before the path of a document in alerts; empty, or with a slash at its end. */
    documents: string;
}

export function monitoringOption({ monitoring }: { monitoring?: EtcdMonitoring }): Monitoring | undefined {
    // `pulumi config` may have a text.
    if (monitoring === undefined || String(monitoring.enabled) !== "true") {
        return undefined;
    }
    const { labels = {}, documents = "" } = monitoring;
    return { labels, documents: documents.replace(/([^/])$/, "$1/") };
}

const isSwitch: Check = (value) => typeof value === "boolean" || isOneOf(["true", "false"])(value);

const PARTS: Parts = {
    enabled: { check: isSwitch, allowed: "true or false", required: true },
    labels: { check: isLabels, allowed: LABELS },
    documents: {
        check: isText(/^https?:\/\/[-\w.~:/?#[\]@!$&'()*+,;=%]+$/, 500),
        allowed: "a URL such as https://git.example.org/etcd/blob/main, below which docs/ is",
    },
};

/** All that is wrong with it, each under its own key. */
export function monitoringProblems(value: unknown): Problem[] {
    return isRecord(value)
        ? brokenParts("monitoring", value, PARTS)
        : [{ key: "monitoring", value, allowed: Object.keys(PARTS).join(", ") }];
}
