/** The command line of `rotate`. */
import type { Command } from "commander";

import { readView } from "../../cluster/view";
import { running } from "../../command-line";
import { addProcedure } from "../../procedures/options";
import { perform, performOn, selectForProcedure } from "../../procedures/perform";
import type { ProcedureOptions } from "../../procedures/procedure";
import { findOwnSecret, rotateOwnSecret } from "./own-secret";
import { PASSWORD_ROTATION } from "./root-password";
import { CA_ROTATION, loginRotation } from "./rotations";

export function addRotate(program: Command): void {
    const rotate = program.command("rotate").description("Rotates the root password, a login or the CA");
    addProcedure(rotate, "root-password", "Gives root a new, random password.", ["rotate root-password"]).action(
        running(rotateRootPassword),
    );
    addProcedure(rotate, "login", "Gives an application a new user, and pauses before it deletes the old one.", [
        "rotate login orders",
    ])
        .argument("<client>", "its name in the setting clients")
        .action(running((options: ProcedureOptions, client: string) => perform(loginRotation(client.trim()), options)));
    addProcedure(rotate, "ca", "Replaces the generated CA, and pauses until the clients trust both.", [
        "rotate ca",
    ]).action(running((options: ProcedureOptions) => perform(CA_ROTATION, options)));
}

async function rotateRootPassword(options: ProcedureOptions): Promise<number> {
    const selected = await selectForProcedure(options);
    const view = await readView(selected.cluster);
    const secret = findOwnSecret(view);
    return secret === undefined
        ? performOn(selected, PASSWORD_ROTATION, options)
        : rotateOwnSecret(view, secret, { ...options, dryRun: options.dryRun ?? options.print });
}
