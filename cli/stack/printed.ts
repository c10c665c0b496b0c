/** Adapts the Pulumi commands in a message to one stack. Some messages come from the pods, which do not know the stack. */
import { OWN_TARGETS } from "../../components/etcd-cluster/for-cli";
import { quoted } from "../terminal/output";
import type { Location } from "./location";

const CONFIG_KEY = /\b(pulumi config (?:set|rm)(?: --(?:path|plaintext|secret))* '?)(\w+)\b(?!:)/g;

/** Matches a Pulumi command, but not a sentence such as "pulumi up failed". */
const COMMAND =
    /\bpulumi (config (set|rm)(?= )|stack output|cancel)|(?<=&& |: |\b[Rr]un |with )pulumi up\b|^pulumi up(?=$| -)/g;

export function adaptCommands(text: string, location: Location): string {
    return text
        .split("\n")
        .map((line) => adaptLine(line, location))
        .join("\n");
}

function adaptLine(line: string, { stack, isConfigured, targets = OWN_TARGETS }: Location): string {
    const { configNamespace, argumentKeys = [] } = stack.layout;
    const keys = [...line.matchAll(CONFIG_KEY)].map(([, , key]) => key!);
    const passed = keys.filter((key) => !isConfigured || argumentKeys.includes(key));
    const prefixed = configNamespace === undefined ? line : line.replace(CONFIG_KEY, `$1${configNamespace}:$2`);
    const selecting = /\bpulumi .* --stack /.test(line.split("etcd-cluster ")[0]!)
        ? prefixed
        : prefixed.replace(COMMAND, (command) => `${command} --stack ${quoted(stack.name!)}`);
    const note = passed.length > 0 ? `    # in your program, change the argument ${passed.join(" and ")} instead` : "";
    return selecting.replaceAll(OWN_TARGETS, () => targets) + note;
}
