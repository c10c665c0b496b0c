/** Parses shell scripts with tree-sitter's bash grammar. The scripts use only POSIX syntax and `local`. */
import { Language, type Node, Parser } from "web-tree-sitter";

let parser: Promise<Parser> | undefined;

async function load(): Promise<Parser> {
    await Parser.init();
    const made = new Parser();
    made.setLanguage(await Language.load(require.resolve("tree-sitter-bash/tree-sitter-bash.wasm")));
    return made;
}

/** Returns the root of the syntax tree. Throws if the grammar cannot parse the text. */
export async function parse(text: string): Promise<Node> {
    parser ??= load();
    // The grammar takes the brace in `! { …; }` for a command name. A subshell has the same structure and offsets.
    const root = (await parser).parse(text.replace(/! \{ (.*?); \}/g, "! ( $1; )"))?.rootNode;
    if (!root || root.hasError) {
        throw new Error("the shell text cannot be parsed");
    }
    // The grammar may parse a line of assignments as the next line's environment, and an `if` there as a command.
    // Replacing the next character with a semicolon fixes that and keeps all offsets.
    const open = root.descendantsOfType("variable_assignment").find(runsOn(text))?.endIndex;
    return open === undefined ? root : parse(`${text.slice(0, open)};${text.slice(open + 1)}`);
}

/** Whether an assignment ends its line but was parsed as the prefix of a command. */
const runsOn = (text: string) => (node: Node) =>
    node.parent?.type === "command" && /^( +#|\n)/.test(text.slice(node.endIndex));

/** The named children, without comments. */
export const partsOf = (node: Node) => node.namedChildren.filter((child) => child.type !== "comment");

/** "&&" or "||" of a list. */
export const operatorOf = (list: Node) => list.children.find(({ type }) => type === "&&" || type === "||")!.type;

export interface Span {
    start: number;
    end: number;
}

export const spanOf = (node: Node): Span => ({ start: node.startIndex, end: node.endIndex });

/** The patterns of a case arm. The grammar splits a pattern such as `*"text"*` into several nodes. */
export function patternsOf(arm: Node): Span[] {
    const patterns: Span[] = [];
    for (const node of arm.childrenForFieldName("value").filter(({ isNamed }) => isNamed)) {
        const start = patterns.at(-1)?.end === node.startIndex ? patterns.pop()!.start : node.startIndex;
        patterns.push({ start, end: node.endIndex });
    }
    return patterns;
}

/** `|| true`, `|| log …` or `|| status …`: the script continues whatever the left side returns. */
export const isTolerant = (node: Node) => /^(true$|log\b|status\b)/.test(node.text);

/** A command that only feeds a loop or is constant. */
export const isFeed = (node: Node) => /^(read -r\b|:$|true$)/.test(node.text);
