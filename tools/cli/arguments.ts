/** Parses the command line of `npm run …`. */
import { parseArgs } from "util";

const OPTIONS = {
    context: { type: "string" },
    stack: { type: "string", short: "s" },
    yes: { type: "boolean", short: "y" },
    grep: { type: "string", short: "g" },
    only: { type: "string" },
    file: { type: "string" },
    jobs: { type: "string" },
    shard: { type: "string" },
    list: { type: "boolean" },
    json: { type: "boolean" },
    fresh: { type: "boolean" },
    seed: { type: "string" },
    count: { type: "string" },
    minutes: { type: "string" },
    scripts: { type: "string" },
    sequence: { type: "string" },
    shrink: { type: "string" },
    size: { type: "string" },
    reverted: { type: "string" },
} as const;

/**
 * Commands without positional arguments. In `npm run down --context NAME`, npm consumes the option and passes on only
 * NAME. Ignoring that word would destroy the wrong cluster.
 */
const WITHOUT_POSITIONALS = ["up", "status", "backup", "down"];

/** `up` and `down` work only on their own stack. Ignoring `--stack` there would change the wrong one. */
const WITH_STACK = ["status", "backup", "shell"];

/** `npm test` and single tiers would ignore these options and run far more than was asked for. */
const ONLY_FOR_TEST_ALL = ["shard", "jobs", "file", "fresh", "list"] as const;

/**
 * Returns the command, its positional arguments and the options. For `shell`, everything from the first positional
 * argument on belongs to the program to run. Throws on an unknown or misplaced argument.
 */
export function parseCommandLine(argv: string[]) {
    const { tokens } = parseArgs({ args: argv, options: OPTIONS, strict: false, allowPositionals: true, tokens: true });
    const [command, word] = tokens.filter(({ kind }) => kind === "positional");
    const isShell = command?.kind === "positional" && command.value === "shell";
    const end = isShell && word ? word.index : argv.length;
    const { positionals, values } = parseArgs({ args: argv.slice(0, end), options: OPTIONS, allowPositionals: true });
    const [name, ...words] = positionals;
    if (WITHOUT_POSITIONALS.includes(name ?? "") && words.length > 0) {
        throw new Error(
            `nothing was done: npm run ${name} takes no "${words.join(" ")}". Put options after two dashes: npm run ${name} -- --context NAME`,
        );
    }
    if (values.stack !== undefined && !WITH_STACK.includes(name ?? "")) {
        throw new Error(
            "nothing was done: only npm run status, backup and shell take --stack. To change a stack that pulumi up created, use pulumi up or pulumi destroy.",
        );
    }
    if (values.stack === "") {
        throw new Error("nothing was done: --stack needs a name");
    }
    if (name === "test:all" && words.length > 0) {
        throw new Error(
            `npm run test:all takes no "${words.join(" ")}". Put options after two dashes: npm run test:all -- --shard 1/2`,
        );
    }
    const misplaced = name === "test" && ONLY_FOR_TEST_ALL.find((option) => values[option] !== undefined);
    if (misplaced) {
        throw new Error(`--${misplaced} is an option of npm run test:all`);
    }
    return { command: name, words: [...words, ...argv.slice(end)], values };
}
