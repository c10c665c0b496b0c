// Finds the examples of settings in Markdown, YAML and TypeScript files.
import * as pulumi from "@pulumi/pulumi";
import ts from "typescript";
import { parse } from "yaml";

import { KEYS, SETTINGS } from "../../../components/etcd-cluster/settings/topics";
import type { Key } from "../../../components/etcd-cluster/settings/values/setting";

/** Settings by key, as a stack's configuration file or a program has them. */
export type Example = Record<string, unknown>;

const BLOCK = /^ *```(\w*)\n(.*?)^ *```$/gms;
const WORD = /'([^']*)'|"([^"]*)"|([^\s'"]+)/g;

/** What `pulumi config set --path PATH VALUE` does. */
export function setPath(root: Example, path: string, value: string): Example {
    const steps = [...path.matchAll(/\["([^"]+)"\]|([\w-]+)/g)].map(([, quoted, name]) => (quoted ?? name)!);
    let parent = root;
    for (const [index, step] of steps.slice(0, -1).entries()) {
        parent = (parent[step] ??= /^\d+$/.test(steps[index + 1]!) ? [] : {}) as Example;
    }
    // The CLI stores integers and booleans unquoted.
    parent[steps.at(-1)!] = /^(0|[1-9]\d*|true|false)$/.test(value) ? JSON.parse(value) : value;
    return root;
}

/** The result of all `pulumi config set` commands in a script. */
function afterCommands(script: string): Example {
    const example: Example = {};
    for (const [, rest] of script.matchAll(/pulumi config set ((?:'[^']*'|"[^"]*"|[^\n;&|#'"])*)/g)) {
        const words = [...rest!.matchAll(WORD)].map(([, single, double, bare]) => (single ?? double ?? bare)!);
        // Without a value, the CLI prompts for a password or reads it from a pipe.
        const [key, value = `typed-${key}`] = words.filter(
            (word, index) => !word.startsWith("--") && words[index - 1] !== "--type",
        );
        if (key !== undefined && key !== "KEY" && !/^(kubernetes|stack):/.test(key)) {
            Object.assign(example, words.includes("--path") ? setPath(example, key, value) : { [key]: value });
        }
    }
    return example;
}

/** The keys of this project in a stack's configuration file, or in an excerpt. */
export function inStackFile(text: string): Example {
    const document = parse(text) as Example;
    const entries = Object.entries((document.config ?? document) as Example);
    return Object.fromEntries(
        entries.flatMap(([key, value]) => (key.startsWith("etcd:") ? [[key.slice(5), value]] : [])),
    );
}

/** Stands for a value that the program computes. */
const computed = (key = ""): unknown => (SETTINGS[key as Key]?.plain ? undefined : pulumi.output(undefined));

/** The arguments of each `new EtcdCluster`. */
export function inTypeScript(source: string): Example[] {
    const valueOf = (node: ts.Node, key?: string): unknown => {
        if (ts.isObjectLiteralExpression(node)) {
            return Object.fromEntries(
                node.properties.flatMap((each) => {
                    const name = each.name && ("text" in each.name ? each.name.text : "computed");
                    return name ? [[name, valueOf(ts.isPropertyAssignment(each) ? each.initializer : each, name)]] : [];
                }),
            );
        }
        if (ts.isArrayLiteralExpression(node)) {
            return node.elements.map((item) => valueOf(item));
        }
        return /^("[^"]*"|\d+|true|false)$/.test(node.getText()) ? JSON.parse(node.getText()) : computed(key);
    };
    const search = (node: ts.Node): Example[] => {
        const args =
            ts.isNewExpression(node) && node.expression.getText().endsWith("EtcdCluster") && node.arguments?.[1];
        return args && ts.isObjectLiteralExpression(args)
            ? [valueOf(args) as Example]
            : node.getChildren().flatMap(search);
    };
    return search(ts.createSourceFile("example.ts", source, ts.ScriptTarget.Latest, true));
}

/** The arguments of each EtcdCluster in a Pulumi YAML program. */
export function inYamlProgram(text: string): Example[] {
    const reviver = (key: unknown, value: unknown) =>
        typeof value === "string" && value.includes("${") ? computed(String(key)) : value;
    const { resources = {} } = parse(text, reviver) as {
        resources?: Record<string, { type: string; properties?: Example }>;
    };
    return Object.values(resources).flatMap(({ type, properties = {} }) =>
        type.endsWith(":EtcdCluster") ? [properties] : [],
    );
}

/** One example for each code block, inline command and inline `key: value`. */
export function inMarkdown(text: string): { config: Example[]; programs: Example[] } {
    const blocks = (language: RegExp): string[] =>
        [...text.matchAll(BLOCK)].filter(([, name]) => language.test(name!)).map(([, , code]) => code!);
    const spans = [...text.replace(BLOCK, "").matchAll(/`([^`]+)`/g)].map(([, span]) => span!);
    const pairs = spans.flatMap((span) => {
        const [, path, key, value] = /^((\w+)[\w.]*): (.+)$/.exec(span) ?? [];
        return KEYS.includes(key as Key) ? [setPath({}, path!, value!)] : [];
    });
    const config = [
        ...[...blocks(/^sh$/), ...spans].map(afterCommands),
        ...blocks(/^ya?ml$/).map(inStackFile),
        ...pairs,
    ];
    return {
        config: config.filter((example) => Object.keys(example).length > 0),
        programs: [...blocks(/^(ts|typescript)$/).flatMap(inTypeScript), ...blocks(/^ya?ml$/).flatMap(inYamlProgram)],
    };
}
