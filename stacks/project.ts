/** Reads the files of the user's Pulumi project, for facts that neither the SDK nor the CLI reports. */
import * as fs from "fs";
import * as path from "path";
import { isDeepStrictEqual } from "util";

import { attempt, parseYaml } from "../components/etcd-cluster/for-cli";

interface ProjectFile {
    name?: string;
    stackConfigDir?: string;
    config?: Record<string, unknown>;
}

const EXTENSIONS = ["yaml", "yml", "json"];

/** Treats a missing or malformed file as empty, because Pulumi itself reports a malformed one. */
const readFile = (file: string): ProjectFile => attempt(() => parseYaml(fs.readFileSync(file, "utf8"))) ?? {};

export class Project {
    readonly directory: string;
    private readonly content: ProjectFile;

    private constructor(private readonly file: string) {
        this.directory = path.dirname(file);
        this.content = readFile(file);
    }

    /** The project in this directory, or in the nearest one above it. */
    static find(directory = process.cwd()): Project | undefined {
        const file = EXTENSIONS.map((each) => path.join(directory, `Pulumi.${each}`)).find(fs.existsSync);
        if (file !== undefined) {
            return new Project(file);
        }
        return path.dirname(directory) === directory ? undefined : Project.find(path.dirname(directory));
    }

    get name(): string {
        return String(this.content.name);
    }

    /** The file with a stack's config, which need not exist. */
    configFile(stack: string): string {
        const name = `Pulumi.${stack.split("/").at(-1)}${path.extname(this.file)}`;
        return (
            process.env.PULUMI_OPTION_CONFIG_FILE ??
            path.resolve(this.directory, this.content.stackConfigDir ?? ".", name)
        );
    }

    /**
     * Whether the key has this value only because Pulumi.yaml declares it as the default. Pulumi passes defaults on as if they were
     * set. A value from an ESC environment counts as set unless it equals the default.
     */
    isDefault(stack: string, fullKey: string, text?: string): boolean {
        const declared = this.entryIn(this.content, fullKey);
        const isDeclaration = typeof declared === "object" && !Array.isArray(declared);
        const value = isDeclaration ? (declared as { default?: unknown } | null)?.default : declared;
        if (value === undefined || !this.isInherited(stack, fullKey)) {
            return false;
        }
        return text === String(value) || (/^[[{]/.test(text ?? "") && isDeepStrictEqual(parseYaml(text!), value));
    }

    /** Whether Pulumi.yaml declares the key, and the stack's own file does not set it. */
    isInherited(stack: string, fullKey: string): boolean {
        const isDeclared = this.entryIn(this.content, fullKey) !== undefined;
        return isDeclared && this.entryIn(readFile(this.configFile(stack)), fullKey) === undefined;
    }

    /** Pulumi.yaml and a stack's config file may both omit the project's own prefix from a key. */
    private entryIn({ config }: ProjectFile, fullKey: string): unknown {
        const [namespace, key] = fullKey.split(":");
        return config?.[fullKey] ?? (namespace === this.name ? config?.[key!] : undefined);
    }
}
