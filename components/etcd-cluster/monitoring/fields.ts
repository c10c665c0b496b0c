/** Validation and defaults for the fields of `monitoring`. */
import { labels } from "../config/spelling/maps";
import { fieldsOf } from "../config/spelling/respell";
import { address } from "../config/spelling/scalars";
import { isLabels, isOneOf, isRecord, isText, type Check } from "../config/checks";
import { fieldProblems, type Fields } from "../config/fields";
import type { Problem } from "../config/problem";
import { LABELS, type PlainArgs } from "../config/setting";

/** `monitoring` with its defaults applied. */
export interface Monitoring {
    labels: Record<string, string>;
    /** Prefix of the runbook links in alerts. Empty, or ends with a slash. */
    documents: string;
}

export function monitoringOption({ monitoring }: Pick<PlainArgs, "monitoring">): Monitoring | undefined {
    // Values in a `pulumi config` object arrive as strings.
    if (monitoring === undefined || String(monitoring.enabled) !== "true") {
        return undefined;
    }
    const { labels = {}, documents = "" } = monitoring;
    return { labels, documents: documents.replace(/([^/])$/, "$1/") };
}

const isBooleanLike: Check = (value) => typeof value === "boolean" || isOneOf(["true", "false"])(value);

const FIELDS: Fields = {
    enabled: { check: isBooleanLike, allowed: "true or false", required: true },
    labels: { check: isLabels, spelling: labels, allowed: LABELS },
    documents: {
        check: isText(/^https?:\/\/[-\w.~:/?#[\]@!$&'()*+,;=%]+$/, 500),
        spelling: address,
        allowed: "the URL of the directory that contains docs/, such as https://git.example.org/etcd/blob/main",
    },
};

export const monitoringSpelling = fieldsOf(FIELDS);

/** Every problem in `monitoring`, by field. */
export function monitoringProblems(value: unknown): Problem[] {
    return isRecord(value)
        ? fieldProblems("monitoring", value, FIELDS)
        : [{ key: "monitoring", value, allowed: "an object with enabled, and optionally labels and documents" }];
}
