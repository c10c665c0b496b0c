/** The table of a nested setting such as `backup`, from the doc comments of its type. */
import { inferredSchema } from "./schema";

interface Property {
    $ref?: string;
    items?: Property;
    additionalProperties?: Property;
    optional?: boolean;
    description?: string;
}

interface Definition {
    properties?: Record<string, Property>;
    enum?: { value: unknown }[];
}

/** Kubernetes documents its own types, and requests and limits. */
const OWN_TYPE = /:(Etcd(?!Resources)|ClientServiceType)/;

const definitionOf = ({ $ref = "" }: Property): Definition =>
    (OWN_TYPE.test($ref) && (inferredSchema().types as Record<string, Definition>)[$ref.replace("#/types/", "")]) || {};

const below = (path: string, name: string) => (path === "" ? name : `${path}.${name}`);

/** A row for each field below `path`, at any depth. The path leaves out the setting's key, which the heading names. */
function rows(path: string, property: Property): string[] {
    if (property.items ?? property.additionalProperties) {
        return property.items
            ? rows(`${path}[N]`, property.items)
            : rows(below(path, "NAME"), property.additionalProperties!);
    }
    return Object.entries(definitionOf(property).properties ?? {}).flatMap(([name, field]) => [
        `| \`${below(path, name)}\` | ${meaningOf(field)} |`,
        ...rows(below(path, name), field),
    ]);
}

/** What a comment says about Outputs concerns programs, not a stack's configuration. */
function meaningOf(field: Property): string {
    const choices = definitionOf(field).enum?.map(({ value }) => `\`${String(value)}\``);
    const text = (field.description ?? "")
        .split("\n")
        .filter((line) => !/^(It cannot be an Output|Its fields may be Outputs)/.test(line));
    return [
        ...(field.optional ? [] : ["**Required.**"]),
        ...(choices ? [`One of ${choices.join(", ")}.`] : []),
        ...text,
    ].join(" ");
}

/** Empty for a setting without fields of its own. */
export function fieldTable(key: string): string[] {
    const [component] = Object.values(inferredSchema().resources);
    const all = rows("", component!.inputProperties![key] as Property);
    // The table of `backup` has the stores' fields.
    const found = key === "recoverStore" ? all.filter((row) => !/^\| `\w+\./.test(row)) : all;
    return found.length === 0
        ? []
        : [`### Fields of \`${key}\``, ["| Field | Meaning |", "|---|---|", ...found].join("\n")];
}
