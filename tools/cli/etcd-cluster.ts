/** `npm run status`: runs `etcd-cluster` on a stack's cluster. */
import * as path from "path";

import { CHECKOUT } from "../support/paths";
import { show } from "../support/run";
import type { Location } from "./cluster-of-stack";
import { withConnection, type Connection, type StackChoice } from "./connection";

/** The directory of the command `etcd-cluster`. */
export const CLI_BIN = path.join(CHECKOUT, "cli/bin");

export function etcdCluster(choice: StackChoice, words: string[]): Promise<number> {
    return withConnection(choice, async (connection) => runOn(connection, await connection.location(), words));
}

export function runOn(
    { enter, env }: Pick<Connection, "enter" | "env">,
    { statefulSet, namespace }: Location,
    words: string[],
): Promise<number> {
    const command = [process.execPath, path.join(CLI_BIN, "etcd-cluster"), "-n", namespace, "--name", statefulSet];
    return show([...enter, ...command, ...words], { env });
}
