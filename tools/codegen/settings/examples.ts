import type { AnySetting } from "../../../components/etcd-cluster/settings/values/setting";

/** Examples contain no single quotes, so nothing needs escaping. */
const quote = (word: string) => (/^[\w./%-]+$/.test(word) ? word : `'${word}'`);

/** The shell commands that apply a setting's example. */
export const exampleCommands = ({ example = {} }: AnySetting): string[] =>
    Object.entries(example).map(([path, value]) => `pulumi config set --path ${quote(path)} ${quote(value)}`);
