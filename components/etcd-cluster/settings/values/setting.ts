/** The declaration of a setting, and the parts that many declarations share. */
import type { Plain } from "../../util/unresolved";
import type { EtcdClusterArgs } from "../types";
import { isAnnotations, isBoolean, isLabels, isLabelValue, isOneOf, isRecord, type Check } from "./checks";
import type { Problem } from "./problem";
import { mapOf, type Rule } from "./respell";
import { exactText, type Spelling } from "./scalar-spelling";

export type Key = keyof EtcdClusterArgs;

/** The arguments once all Outputs have resolved. */
export type PlainArgs = Plain<EtcdClusterArgs>;

type Value<K extends Key> = NonNullable<PlainArgs[K]>;

/** How `pulumi config` stores a value, derived from the argument's type. */
type KindOf<V> = [V] extends [boolean]
    ? "boolean"
    : [V] extends [number]
      ? "integer"
      : [V] extends [string]
        ? "text"
        : [V] extends [number[]]
          ? "integers"
          : [V] extends [string[]]
            ? "texts"
            : "object";

/** For an object that may contain Outputs, although parts of it decide which resources exist. */
interface Layout {
    /** The paths that cannot be Outputs, each with a reason like that of `plain`. `*` stands for any field or item. */
    plain: Record<string, string>;
    /** Computes `options.layout.KEY` from the paths in `plain`, and from which fields are set. */
    facts: (args: EtcdClusterArgs) => unknown;
}

/** A constant default, which Pulumi.yaml declares too. */
interface Fixed<K extends Key> {
    default: Value<K>;
}

/** A default that depends on other arguments, or no default. */
interface Derived {
    default?: undefined;
    /** Describes the default in Markdown, if there is one. */
    defaultText?: string;
    /** Computes the option, with `derive` for an argument that may be an Output. Without it, the argument is passed through. */
    option?: (args: EtcdClusterArgs) => unknown;
    /** The value that means "not set" in Pulumi.yaml. Needed for an integer where 0 is valid, and for a list of objects. */
    unset?: number | object;
}

interface Common<K extends Key> extends Rule {
    kind: KindOf<Value<K>>;
    /** The argument's TypeScript type, if `kind` does not determine it. It may name any type of ../types. */
    type?: string;
    /** Validates the value alone. An Output is validated when it resolves. */
    check: Check;
    /** Describes the valid values in the error message. */
    allowed: string;
    /** For an object: reports problems by field instead of one problem for the whole value. It may find none. */
    problems?: (value: unknown) => Problem[];
    /** One line of Markdown for the manual, Pulumi.yaml and the argument's doc comment. Links start at the repository root. */
    description: string;
    /** Further sentences, only for the doc comment. */
    details?: string;
    /** Valid values. Tests set each one and change it to the next. A boolean, or a text with a list of choices, needs none. */
    examples?: readonly Partial<Value<K>>[];
    /** The other settings without which the examples are invalid. */
    needs?: PlainArgs;
    /** Completes the sentence "A change ...". */
    change: string;
    /** Makes the setting immutable (see update/guards/index.ts), and says why and what to do instead. */
    refusal?: string;
    /** The option of an omitted argument, if Pulumi.yaml cannot declare it as `default`. */
    fallback?: Value<K>;
    /** Refuses Outputs, and completes the sentence "It must be a plain value, because it ...". */
    plain?: string;
    layout?: Layout;
    /** Hidden in messages and left out of the options. */
    secret?: true;
    /** The value is never normalized. A secret is not normalized either. */
    verbatim?: true;
}

export type Setting<K extends Key> = Common<K> & (Fixed<K> | Derived);

/** The keys come from the generated arguments, so a new setting is a type error until `npm run generate` has run. */
export type Settings = { [K in Key]-?: Setting<K> };

export type AnySetting = Settings[Key];

export const BOOLEAN = { kind: "boolean", check: isBoolean, allowed: "true or false" } as const;

/** A text that is one of `choices`. */
export function choiceOf(choices: Record<string, string> | string[]) {
    const values: string[] = Object.values(choices);
    const allowed = `${values.slice(0, -1).join(", ")} or ${values.at(-1)!}`;
    return { kind: "text", check: isOneOf(values), allowed } as const;
}

const labels = mapOf(() => ({ check: isLabelValue }));

/** The spelling of annotations, in whose values every character counts. */
export const annotations = mapOf(() => ({ check: (value) => typeof value === "string", onlySpelling: exactText }));

export const STRING_MAP = "Record<string, pulumi.Input<string>>";

const MAP_EXAMPLES: Record<string, string>[] = [{ "example.org/team": "platform" }, { "example.org/tier": "data" }];
const MAP = { kind: "object", type: STRING_MAP, fallback: {}, examples: MAP_EXAMPLES } as const;
export const LABELS = { ...MAP, check: isLabels, spelling: labels, allowed: "a map of label names to label values" };
export const ANNOTATIONS = {
    ...MAP,
    check: isAnnotations,
    spelling: annotations,
    allowed:
        "a map of annotation names to strings of up to 16Ki each and 255Ki in total, without the reserved prefix etcd-cluster/",
};

/** An object that is validated field by field. `find` gets only objects. */
export function objectSetting(
    key: Key,
    allowed: string,
    spelling: Spelling,
    find: (value: Record<string, unknown>) => Problem[],
) {
    const problems = (value: unknown): Problem[] => (isRecord(value) ? find(value) : [{ key, value, allowed }]);
    const check: Check = (value) => problems(value).length === 0;
    return { kind: "object", allowed, spelling, check, problems } as const;
}

/** Shared texts for `change`. */
export const RESTARTS = "restarts one member at a time";
export const REFUSED = "is refused";
export const IN_PLACE = "is applied in place";
export const NO_RESTART = `${IN_PLACE}, without restarts`;
