/** Writes the reference part of docs/commands.md from the command's own help. */
import type { Command } from "commander";

import { createProgram, EXIT_CODES } from "../../../cli/program";

const MARK = "<!-- npm run generate writes the rest of this page. -->";

export function commandsPage(text: string): string {
    const program = createProgram();
    const leaves = leavesOf(program);
    const all = leaves.flatMap(optionsOf);
    const shared = [...new Set(all.filter((option, index) => all.indexOf(option) !== index))];
    const inRow = (option: string) => (shared.includes(option) ? `\`${/--[\w-]+/.exec(option)![0]}\`` : option);
    const commands = leaves.map(
        (command) =>
            `| \`${usageOf(command)}\` | ${command.description().replace(/source <.*/, "`$&`")} | ${optionsOf(command).map(inRow).join("<br>")} |`,
    );
    return [
        `${text.split(MARK)[0]}${MARK}\n`,
        "## Commands\n\n| Command | Effect | Options |\n|---|---|---|",
        ...commands,
        "\n## Options of several commands\n",
        ...shared.map((option) => `* ${option}`),
        "\n## Options of every command\n",
        ...optionsOf(program).map((option) => `* ${option}`),
        "\n## Exit codes\n",
        ...EXIT_CODES.map((line) => `* ${line.replace("  ", ": ")}`),
        "",
    ].join("\n");
}

function leavesOf(command: Command): Command[] {
    const children = command
        .createHelp()
        .visibleCommands(command)
        .filter((each) => each.name() !== "help");
    return children.length === 0 ? [command] : children.flatMap(leavesOf);
}

function usageOf(command: Command): string {
    const words = [command.parent?.parent && command.parent.name(), command.name()].filter(Boolean);
    const args = command.registeredArguments.map((argument) => {
        const name = argument.variadic ? `-- ${argument.name().toUpperCase()}...` : argument.name().toUpperCase();
        return argument.required ? name : `[${name}]`;
    });
    return [...words, ...args].join(" ");
}

const optionsOf = ({ options }: Command): string[] =>
    options.map(
        ({ flags, description, argChoices }) =>
            `\`${flags}\`: ${description}${argChoices ? ` (${argChoices.join(" or ")})` : ""}`,
    );
