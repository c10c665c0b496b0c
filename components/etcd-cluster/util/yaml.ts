import type * as yaml from "yaml";

/** Loads the parser on first use, because most commands of `etcd-cluster` need none, and it would slow their start. */
// eslint-disable-next-line @typescript-eslint/no-require-imports
export const parseYaml = (text: string): unknown => (require("yaml") as typeof yaml).parse(text);
