/** The command line of `npm run …`. */
import { parseArgs } from "util";

const OPTIONS = {
    context: { type: "string" },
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
 * Commands that take no words. Of `npm run down --context NAME` npm itself takes the option, and leaves the name: another cluster would be
 * destroyed than the one that is meant.
 */
const WORDLESS = ["up", "status", "backup", "down"];

/** `npm test` and single tiers would ignore these options and run far more than was asked for. */
const ONLY_FOR_TEST_ALL = ["shard", "jobs", "file", "fresh", "list"] as const;

/**
 * The command, the words after it, and the options. What comes after the first word that `shell` is to run is not ours: its
 * options are those of the program it names. Errors: an option that does not exist, or a word where none belongs.
 */
export function parseCommandLine(argv: string[]) {
    const { tokens } = parseArgs({ args: argv, options: OPTIONS, strict: false, allowPositionals: true, tokens: true });
    const [command, word] = tokens.filter(({ kind }) => kind === "positional");
    const isShell = command?.kind === "positional" && command.value === "shell";
    const end = isShell && word ? word.index : argv.length;
    const { positionals, values } = parseArgs({ args: argv.slice(0, end), options: OPTIONS, allowPositionals: true });
    const [name, ...words] = positionals;
    if (WORDLESS.includes(name ?? "") && words.length > 0) {
        throw new Error(
            `nothing was done: npm run ${name} takes no "${words.join(" ")}". Options stand behind two dashes: npm run ${name} -- --context NAME`,
        );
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
