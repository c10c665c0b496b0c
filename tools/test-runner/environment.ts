/** Puts the programs that tests need on PATH. */
import { pathWith } from "../toolchain/packages";

/** `env` with `tools` on its PATH. */
export function withTools(tools: Record<string, string>, env: NodeJS.ProcessEnv = process.env): NodeJS.ProcessEnv {
    return { ...env, PATH: pathWith(Object.values(tools), env.PATH) };
}

let previous: Promise<unknown> = Promise.resolve();

/** Lanes install one at a time: two `apt-get update` calls, or two downloads into one directory, break each other. */
export function installing<T>(install: () => Promise<T>): Promise<T> {
    const result = previous.then(install);
    previous = result.catch(() => undefined);
    return result;
}
