// Lists what programs can use, one entry per name: through the schema in other languages, and through the exports in TypeScript.
import * as fs from "fs";
import * as path from "path";

import ts from "typescript";

/** The type of each name. That of a field which programs must set starts with "required". */
export type Api = Record<string, string>;

interface Property {
    description?: string;
    optional?: boolean;
}
interface Definition {
    type?: string;
    enum?: { name: string; value: string }[];
    properties?: Record<string, Property>;
    required?: string[];
    inputProperties?: Record<string, Property>;
    requiredInputs?: string[];
}

const withoutProse = (property: Property): string =>
    JSON.stringify(property, (key, value) =>
        key === "description" || key === "optional" ? undefined : value,
    ).replaceAll('"', "");

/** `plain` is part of a type, because it changes the field's type in Go. So does whether an output is always set. */
export function schemaApi(checkout: string): Api {
    const schema = JSON.parse(fs.readFileSync(path.join(checkout, "components/schema.json"), "utf8"));
    const api: Api = { "schema name": schema.name };
    for (const [token, each] of Object.entries<Definition>({ ...schema.resources, ...schema.types })) {
        const add = (
            kind: string,
            properties: Definition["properties"] = {},
            required: string[] = [],
            mark = "required ",
        ) =>
            Object.entries(properties).forEach(([name, property]) => {
                api[`${token} ${kind} ${name}`] = (required.includes(name) ? mark : "") + withoutProse(property);
            });
        api[token] = each.type ?? "resource";
        each.enum?.forEach(({ name, value }) => (api[`${token} value ${name}`] = value));
        if (each.inputProperties) {
            add("input", each.inputProperties, each.requiredInputs);
            add("output", each.properties, each.required, "always ");
        } else {
            add("field", each.properties, each.required);
        }
    }
    return api;
}

export function exportedApi(checkout: string): Api {
    const entry = path.join(checkout, "stacks/index.ts");
    const program = ts.createProgram([entry], { strict: true, module: ts.ModuleKind.NodeNext, types: [] });
    const checker = program.getTypeChecker();
    const textOf = (type: ts.Type): string => checker.typeToString(type, undefined, ts.TypeFormatFlags.NoTruncation);
    const api: Api = {};
    for (const exported of checker.getExportsOfModule(checker.getSymbolAtLocation(program.getSourceFile(entry)!)!)) {
        const symbol = exported.flags & ts.SymbolFlags.Alias ? checker.getAliasedSymbol(exported) : exported;
        const add = (kind: string, type: ts.Type, isArgument: boolean) => {
            const name = `${kind} ${exported.name}`;
            const isOwn = ({ declarations = [] }: ts.Symbol) =>
                declarations.some((each) => !each.getSourceFile().fileName.includes("node_modules"));
            const fields = type.getProperties().filter(isOwn);
            api[name] = fields.length > 0 ? "object" : type.isUnion() ? "union" : textOf(type);
            (type.isUnion() ? type.types : []).forEach((member) => (api[`${name} ${textOf(member)}`] = "member"));
            for (const field of fields) {
                const isRequired = isArgument && !(field.flags & ts.SymbolFlags.Optional);
                api[`${name}.${field.name}`] = (isRequired ? "required " : "") + textOf(checker.getTypeOfSymbol(field));
            }
        };
        if (symbol.flags & ts.SymbolFlags.Value) {
            add("value", checker.getTypeOfSymbol(symbol), false);
        }
        if (symbol.flags & ts.SymbolFlags.Type) {
            add("type", checker.getDeclaredTypeOfSymbol(symbol), (symbol.flags & ts.SymbolFlags.Interface) !== 0);
        }
    }
    return api;
}

/** What would break a program that was written for `released`. */
export function breakingChanges(released: Api, current: Api): string[] {
    const ownerOf = (name: string): string => name.replace(/( (input|field) |\.)\w+$/, "");
    return [
        ...Object.entries(released).flatMap(([name, type]) =>
            current[name] === type
                ? []
                : [name in current ? `${name}: was ${type}, is ${current[name]}` : `${name}: removed`],
        ),
        ...Object.entries(current).flatMap(([name, type]) =>
            !(name in released) && ownerOf(name) in released && type.startsWith("required ")
                ? [`${name}: new and required`]
                : [],
        ),
    ];
}
