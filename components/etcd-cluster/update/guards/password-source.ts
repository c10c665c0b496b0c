/**
 * Guards a move of the root password between the generated one, `rootPassword` and `rootPasswordSecret`. A move must keep the
 * password: running members watch only their own Secret, so none would apply a rotation that starts in another.
 */
import { namesOf } from "../../names";
import type { Recorded } from "../../resources/shared/context";
import { secretIfSet } from "../../resources/shared/secret";
import { inputsOf } from "../../settings/options";
import type { Guard } from "./guard";
import { isValidRotation } from "./password-rotation";

const GUIDE = "See docs/tls-and-secrets.md, 'Move the root password'.";

const movesPassword = (before: Recorded, after: Recorded): boolean =>
    before.rootPasswordSecret !== after.rootPasswordSecret;

/** One message if the move is refused, otherwise none. After a failed update, a generated password may still be in the state. */
function moveRefusals(before: Recorded, after: Recorded, succeeded: boolean): string[] {
    if (!movesPassword(before, after)) {
        return [];
    }
    const own = namesOf(String(before.name)).rootPasswordSecret;
    if (before.rootPasswordSecret === undefined && after.rootPasswordSecret === own) {
        return [
            `  rootPasswordSecret cannot be ${own}: Pulumi deletes that Secret once it is no longer its own. Copy the password to a Secret with another name. ${GUIDE}`,
        ];
    }
    if ([before, after].some(({ previousRootPassword }) => previousRootPassword !== undefined)) {
        return [
            `  rootPasswordSecret cannot be changed during a rotation. Run pulumi up without previousRootPassword first. ${GUIDE}`,
        ];
    }
    return succeeded && after.rootPasswordSecret === undefined && after.rootPassword === undefined
        ? [
              `  rootPasswordSecret cannot be removed by itself: etcd would not know a newly generated password. Set rootPassword to the current password too. ${GUIDE}`,
          ]
        : [];
}

/** The program cannot read the user's Secret, so only the rollout finds out whether the password is right. */
const moveWarning = (before: Recorded, after: Recorded): string | undefined =>
    movesPassword(before, after)
        ? `the root password moves to ${after.rootPasswordSecret === undefined ? "rootPassword" : `Secret ${String(after.rootPasswordSecret)}`}, which must hold the current password. If it does not, the rollout restarts no member and fails. ${GUIDE}`
        : undefined;

export const PASSWORD_GUARD: Guard = {
    record: (options, { rootPassword, previousRootPassword }) => ({
        rootPassword: secretIfSet(rootPassword),
        previousRootPassword: secretIfSet(previousRootPassword),
        // resources/credentials/login-tokens.ts warns about a change of the token type.
        ...inputsOf(options, ["rootPasswordSecret", "authTokenType"]),
    }),
    permits: ({ before, after, outputs }) => {
        const keepsPassword = after.rootPassword !== undefined && after.rootPassword === outputs.rootPassword;
        return keepsPassword || movesPassword(before, after) || isValidRotation(before, after, outputs.rootPassword)
            ? ["rootPassword"]
            : [];
    },
    refusals: ({ before, after, succeeded }) => moveRefusals(before, after, succeeded),
    warnings: ({ before, after }) => [moveWarning(before, after)],
};
