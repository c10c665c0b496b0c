/** Puts the programs that tests need on PATH. */
import * as path from "path";

/** `env` with the directories of `tools` at the front of PATH. */
export function withTools(tools: Record<string, string>, env: NodeJS.ProcessEnv = process.env): NodeJS.ProcessEnv {
    const directories = [...new Set(Object.values(tools).map((file) => path.dirname(file)))];
    return { ...env, PATH: [...directories, env.PATH].join(":") };
}

let previous: Promise<unknown> = Promise.resolve();

/** Lanes install one at a time: two `apt-get update` calls, or two downloads into one directory, break each other. */
export function installing<T>(install: () => Promise<T>): Promise<T> {
    const result = previous.then(install);
    previous = result.catch(() => undefined);
    return result;
}
