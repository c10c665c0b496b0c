/** Generates the `config` block of Pulumi.yaml from the settings table. */
import * as prettier from "prettier";
import { parseDocument } from "yaml";

import { EACH_SETTING } from "../../../components/etcd-cluster/settings/topics";
import type { AnySetting } from "../../../components/etcd-cluster/settings/values/setting";
import { exampleCommands } from "./examples";

/**
 * Replaces the `config` block and keeps the rest of the file, including comments. The keys have no `type`: Pulumi would stop at the
 * first value of another type, before the program can convert it or report it with the other problems.
 */
export function pulumiYaml(text: string): Promise<string> {
    const document = parseDocument(text);
    // Without the clone, a shared object would be written as a YAML alias.
    const block = EACH_SETTING.map(([key, setting]) => [
        key,
        {
            default: structuredClone(valueOf(setting)),
            description: plain(descriptionOf(key, setting)),
        },
    ]);
    document.set("config", document.createNode(Object.fromEntries(block)));
    return prettier.format(document.toString({ lineWidth: 0 }), { parser: "yaml" });
}

/** Every key in Pulumi.yaml has a default, so a setting without one gets the value that means "not set". */
function valueOf({ kind, ...setting }: AnySetting): unknown {
    if (setting.default !== undefined) {
        return setting.default;
    }
    switch (kind) {
        case "integer":
            return setting.unset ?? 0;
        case "integers":
        case "texts":
            return [];
        case "object":
            return setting.unset ?? {};
        default:
            return "";
    }
}

/** The instruction has the first line to itself. The comment above the block says that an empty default means "not set". */
function descriptionOf(key: string, setting: AnySetting): string {
    const commands = exampleCommands(key, setting);
    const defaultText = setting.default === undefined ? setting.defaultText : undefined;
    return [
        `${setting.description}.`,
        ...(defaultText === undefined ? [] : [`If not set: ${defaultText}.`]),
        `A change ${setting.change}.`,
        ...(commands.length > 0 ? ["Example:", ...commands.map((command) => `  ${command}`)] : []),
    ].join("\n");
}

/** Removes Markdown links and backticks. */
const plain = (markdown: string) => markdown.replace(/\[([^\]]*)\]\([^)]*\)/g, "$1").replace(/`/g, "");
