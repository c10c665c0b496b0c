/** Checks the shape of `pod`, `tolerations` and the affinities. The API server validates the values of nested fields. */
import { omitUndefined } from "../../util/omit-undefined";
import {
    isDnsLabel,
    isInteger,
    isLabelName,
    isLabelValue,
    isListOf,
    isOneOf,
    isRecord,
    type Check,
} from "../values/checks";
import { emptyEntries } from "../values/entries";
import { unknownFields } from "../values/fields";
import type { Problem } from "../values/problem";
import type { Rule } from "../values/respell";

/** Fields of a PodSpec, as of Kubernetes 1.34. */
const FIELDS =
    "activeDeadlineSeconds affinity automountServiceAccountToken containers dnsConfig dnsPolicy enableServiceLinks ephemeralContainers hostAliases hostIPC hostNetwork hostPID hostUsers hostname hostnameOverride imagePullSecrets initContainers nodeName nodeSelector os overhead preemptionPolicy priority priorityClassName readinessGates resourceClaims resources restartPolicy runtimeClassName schedulerName schedulingGates securityContext serviceAccount serviceAccountName setHostnameAsFQDN shareProcessNamespace subdomain terminationGracePeriodSeconds tolerations topologySpreadConstraints volumes".split(
        " ",
    );

/** Lists that are merged by item name. */
const NAMED = ["containers", "initContainers", "volumes"];

/** No PodSpec is nested this deeply. The limit also stops circular references. */
const MAX_DEPTH = 20;

export const isPod: Check = (value) =>
    isRecord(value) &&
    Object.keys(value).every((field) => FIELDS.includes(field)) &&
    Object.entries(omitUndefined(value)).every(
        ([field, part]) => isPlain(part) && (!NAMED.includes(field) || isNamedList(part)),
    );

export const podProblems = (value: unknown): Problem[] => [
    ...unknownFields("pod", value, FIELDS),
    ...emptyEntries("pod", value, MAX_DEPTH),
];

const AFFINITIES = ["nodeAffinity", "podAffinity", "podAntiAffinity"];

export const isAffinity: Check = (value) =>
    isRecord(value) &&
    Object.entries(omitUndefined(value)).every(
        ([field, part]) => AFFINITIES.includes(field) && isRecord(part) && isPlain(part),
    );

export const affinityProblems = (key: string, value: unknown): Problem[] => [
    ...unknownFields(key, value, AFFINITIES),
    ...emptyEntries(key, value, MAX_DEPTH),
];

function isNamedList(list: unknown): boolean {
    const names = Array.isArray(list) ? list.map((each) => (isRecord(each) ? each.name : undefined)) : [undefined];
    return names.every(isDnsLabel) && new Set(names).size === names.length;
}

/** Accepts JSON-like values. Undefined map entries count as not set. */
function isPlain(value: unknown, depth = 0): boolean {
    if (["string", "number", "boolean"].includes(typeof value)) {
        return true;
    }
    const parts = Array.isArray(value) ? value : isRecord(value) ? Object.values(omitUndefined(value)) : [undefined];
    return depth < MAX_DEPTH && parts.every((part) => isPlain(part, depth + 1));
}

export const TOLERATION: Record<string, Rule> = {
    key: { check: isLabelName },
    operator: { check: isOneOf(["Exists", "Equal"]) },
    value: { check: isLabelValue },
    effect: { check: isOneOf(["NoSchedule", "PreferNoSchedule", "NoExecute"]) },
    tolerationSeconds: { check: isInteger(-(2 ** 31), 2 ** 31 - 1) },
};

const MAX_TOLERATIONS = 32;

/** The API server's rules: no key requires Exists, a value requires Equal, and tolerationSeconds requires NoExecute. */
const isToleration: Check = (each) =>
    isRecord(each) &&
    Object.entries(omitUndefined(each)).every(([field, part]) => TOLERATION[field]?.check?.(part)) &&
    (each.key !== undefined || each.operator === "Exists") &&
    (each.operator !== "Exists" || (each.value ?? "") === "") &&
    (each.tolerationSeconds === undefined || each.effect === "NoExecute");

export const isTolerations = isListOf(isToleration, MAX_TOLERATIONS);

export const unknownTolerationFields = (value: unknown): Problem[] =>
    (Array.isArray(value) ? value : []).flatMap((each, n) =>
        unknownFields(`tolerations.${n}`, each, Object.keys(TOLERATION)),
    );
