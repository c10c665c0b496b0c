/** Shell completion. The scripts ask the program, so they never need to be generated again. */
import { Argument, type Command } from "commander";

const BASH = `_etcd_cluster() {
    COMPREPLY=($(compgen -W "$(etcd-cluster __complete -- "\${COMP_WORDS[@]:1:COMP_CWORD-1}")" -- "\${COMP_WORDS[COMP_CWORD]}"))
}
complete -o default -F _etcd_cluster etcd-cluster`;

const COMPLETION_SCRIPTS: Record<string, string> = {
    bash: BASH,
    zsh: `autoload -U +X compinit bashcompinit && compinit && bashcompinit\n${BASH}`,
    fish: "complete -c etcd-cluster -a '(etcd-cluster __complete -- (commandline -opc)[2..-1])'",
};

export function addCompletion(program: Command): void {
    program
        .command("completion")
        .summary("Prints the completion script for a shell")
        .description("Prints the completion script for a shell. Load it with: source <(etcd-cluster completion bash)")
        .addArgument(new Argument("<shell>").choices(Object.keys(COMPLETION_SCRIPTS)))
        .action((shell: string) => console.log(COMPLETION_SCRIPTS[shell]));
    program
        .command("__complete", { hidden: true })
        .argument("[words...]")
        .action((words: string[]) => console.log(completionsAfter(program, words).join("\n")));
}

export function completionsAfter(program: Command, words: string[]): string[] {
    const command = words.reduce(
        (parent, word) => parent.commands.find((each) => each.name() === word) ?? parent,
        program,
    );
    const help = command.createHelp();
    const options = [...help.visibleOptions(command), ...help.visibleGlobalOptions(command)];
    const choices = options.find(
        ({ long, short }) => words.length > 0 && [long, short].includes(words.at(-1)),
    )?.argChoices;
    return (
        choices ?? [...help.visibleCommands(command).map((each) => each.name()), ...options.map(({ long }) => long!)]
    );
}
