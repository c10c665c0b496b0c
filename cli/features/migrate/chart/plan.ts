/** The first plan of `migrate from`: the method, and the settings for the new stack. */
import { choice, folded, versionOfImage } from "../../../../components/etcd-cluster/for-cli";
import type { Change } from "../../../stack/stack";
import { Refusal } from "../../../terminal/errors";
import { formatSize, printable } from "../../../terminal/output";
import type { Plan } from "../../../terminal/plan";
import { minorVersion, reasonToCopy, sourceProblems, type Method } from "./method";
import type { OwnSettings } from "./own-settings";
import { deriveFlags, deriveSettings, leftBehind, TEMPORARY_KEYS, type Derived } from "./settings";
import { describeSizes, quotaProblems } from "./sizes";
import type { Source } from "./source";
import { validateSettings } from "./validation";

export interface MigrationPlan extends Plan {
    method: Method;
    changes: Change[];
    /** Whether the migration sets `rootPassword` to the source's password. */
    copiesPassword: boolean;
    notCarriedOver: string[];
    /** The new members' StorageClass, unless it is the default. */
    storageClass?: string;
}

/** The new cluster. Without a stack, the user has not named it yet. */
interface Target {
    name?: string;
    stackFlag?: string;
}

/** Rough figures for the plan's estimate. The data passes through the user's machine, and then goes to each member. */
const COPY_MINUTES = 2;
const COPY_BYTES_PER_MINUTE = 250e6;

export const NO_HELM_UPGRADE =
    "Until the end, do not run helm upgrade, and suspend any controller that manages the release. The chart's hook removes members that it does not know.";

export const OWN_SETTINGS_WIN = "To replace a derived setting, set it yourself with pulumi config set.";

export function planMigration(source: Source, chosen: OwnSettings, target: Target = {}): MigrationPlan {
    const { name, stackFlag = "" } = target;
    const reason = reasonToCopy(source);
    const method = reason ? "copy" : "join";
    const own: OwnSettings = { ...chosen, version: chosen.version ?? versionOfImage(chosen.image ?? "") };
    const derived = deriveSettings(source, method, own);
    const hasTls = choice(["off"])(own.tls ?? derived.tls) !== "off";
    const { flags, dropped } = deriveFlags(source, minorVersion(own.version ?? String(derived.version)), hasTls);
    const newFlags = Object.fromEntries(Object.entries(flags).filter(([flag]) => !setsFlag(own, flag)));
    const { namespace, name: oldName } = source.statefulSet.metadata!;
    const place = `${namespace}/${oldName}`;
    refuseIfAny(place, [
        ...sourceProblems(source, method),
        ...quotaProblems(source, method, own, stackFlag),
        ...settingProblems(source, method, { ...own, name }, derived, stackFlag),
    ]);
    const { problems, options } = validateSettings(own, derived, newFlags);
    refuseIfAny(place, problems, OWN_SETTINGS_WIN);
    const settings = [
        ...Object.entries(derived).map(([key, value]) => ({ key, value, yours: own[key] })),
        ...Object.entries(flags).map(([flag, value]) => ({
            key: `etcdFlags["${flag}"]`,
            value,
            yours: flag in newFlags ? undefined : "as set",
        })),
    ].filter(({ value }) => value !== undefined);
    const { replicas, storageClass, imagePullSecrets } = options!;
    const copiesPassword = source.hasAuth && (own.rootPassword ?? own.rootPasswordSecret) === undefined;
    const notCarriedOver = [
        ...leftBehind(source, method, replicas),
        ...dropped.map((variable) => `the variable ${variable}`),
    ];
    if (own.imagePullSecrets === undefined && imagePullSecrets.length > 0 && options!.namespace !== namespace) {
        notCarriedOver.push(`the pull Secrets themselves: copy ${imagePullSecrets.join(", ")} to the new namespace`);
    }
    const isFragile = method === "join" && replicas < 3;
    const text = [
        `${place} has etcd ${source.versions[0]} and ${formatSize(source.dbSize)} of data.`,
        ...describeMethod(source, reason),
        ...(isFragile
            ? ["With fewer than three replicas, the restart of one pod can stop the cluster, and the last step does."]
            : []),
        "Then it pauses for the applications. The old members are removed only after a second confirmation.",
        NO_HELM_UPGRADE,
        ...describeSizes(source, options!, own, stackFlag),
        "Settings:",
        ...settings.map(({ key, value, yours }) =>
            yours === undefined ? `  ${key}: ${show(value)}` : `  ${key}: ${yours} (yours; derived: ${show(value)})`,
        ),
        ...(source.hasAuth ? [`  rootPassword: ${copiesPassword ? "that of the chart" : "yours"}`] : []),
        "Not carried over:",
        ...notCarriedOver.map((item) => `  - ${item}`),
    ];
    return {
        text: text.map(printable),
        steps: [{ action: method, source: place, clusterId: source.clusterIds[0] }],
        risks: method === "copy" || isFragile ? ["outage"] : [],
        method,
        changes: settings.filter(({ yours }) => yours === undefined).map(({ key, value }) => [key, value]),
        copiesPassword,
        notCarriedOver,
        storageClass,
    };
}

const show = (value: Derived[string]): string => (typeof value === "object" ? JSON.stringify(value) : String(value));

function refuseIfAny(place: string, problems: string[], ...advice: string[]): void {
    if (problems.length > 0) {
        const lines = problems.map((line) => `  - ${line}`);
        throw new Refusal([`${place} cannot be migrated yet:`, ...lines, ...advice].join("\n"));
    }
}

function setsFlag(own: OwnSettings, flag: string): boolean {
    const names = Object.keys(JSON.parse(own.etcdFlags ?? "{}") as object);
    return (
        names.some((each) => folded(each).replace(/^etcd/, "") === folded(flag)) ||
        (flag === "max-request-bytes" && own.maxRequestSize !== undefined)
    );
}

function describeMethod({ dbSize }: Source, reasonForCopy?: string): string[] {
    if (!reasonForCopy) {
        return ["Method: the new members join it. Writes pause for at most a few seconds, when the leader changes."];
    }
    return [
        `Method: a copy of a snapshot, because ${reasonForCopy}.`,
        `This is an outage of about ${Math.round(COPY_MINUTES + dbSize / COPY_BYTES_PER_MINUTE)} minutes, plus the time that you need to move the applications.`,
        "Writes stop, and the old pods become unready, so their Service stops reads too. Leases expire unless the applications move within their TTL.",
    ];
}

function settingProblems(
    source: Source,
    method: Method,
    own: OwnSettings,
    derived: Derived,
    stackFlag: string,
): string[] {
    const minor = minorVersion(source.versions[0]!);
    const ownMinor = minorVersion(own.version ?? minor);
    const differs = (key: string) =>
        own[key] !== undefined && choice([String(derived[key])])(own[key]) !== derived[key];
    const remove = (key: string, why: string) =>
        `${key} is ${own[key]}, but ${why}. Run: pulumi config rm ${key}${stackFlag}`;
    const versionKey = versionOfImage(own.image ?? "") ? "image" : "version";
    const forJoin = [
        ownMinor !== minor && remove(versionKey, `a join needs etcd ${minor}. You can upgrade afterwards`),
        differs("authTokenType") && remove("authTokenType", "tokens can be guessed while members have different types"),
        differs("tls") && remove("tls", "a join needs it off. You can turn it on afterwards"),
        source.hasAuth &&
            (own.rootPassword ?? source.password) !== source.password &&
            `rootPassword is not that of the chart. You can rotate it afterwards. Run: pulumi config rm rootPassword${stackFlag}`,
    ];
    const forCopy = [ownMinor < minor && remove(versionKey, `it cannot read the data of etcd ${minor}`)];
    return [
        ...(method === "join" ? forJoin : forCopy),
        ...[...TEMPORARY_KEYS, "adopt"].map(
            (key) => own[key] !== undefined && remove(key, "this command chooses the method"),
        ),
        own.name === source.statefulSet.metadata!.name &&
            `name is ${own.name}, like the chart's StatefulSet. Run: pulumi config set name ${own.name}-new${stackFlag}`,
        source.hasAuth &&
            !/^[ -~]{8,72}$/.test(own.rootPassword ?? source.password ?? "") &&
            own.rootPasswordSecret === undefined &&
            "rootPassword takes 8 to 72 ASCII characters, and the password is not like that. Copy it to a Secret in the new namespace, and set rootPasswordSecret.",
    ].filter((problem) => typeof problem === "string");
}
