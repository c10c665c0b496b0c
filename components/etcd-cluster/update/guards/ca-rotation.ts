/**
 * Guards changes of `tlsCaGenerations`. During a rollout some members run the old list and some the new one, and each must trust
 * the CA that signs for the other. So a CA may sign only after all members trust it, and may be removed only after it has stopped
 * signing.
 */
import { FIRST_CA } from "../../settings/topics/tls";

/** Compares two recorded CA lists. A missing list means the first CA. If the last update `succeeded`, all members run `before`. */
export function caRefusals(before: unknown, desired: unknown, succeeded: boolean): string[] {
    const from = listOf(before);
    const to = listOf(desired);
    if (format(from) === format(to)) {
        return [];
    }
    const change = `  tlsCaGenerations cannot be changed from ${format(from)} to ${format(to)}: `;
    const currentSigner = from[0]!;
    const nextSigner = to[0]!;
    if (!succeeded) {
        // Members may still run an older list. All that is known of it: it trusts the current signer, and its own signer is in
        // the current list.
        return nextSigner === currentSigner && from.every((each) => to.includes(each))
            ? []
            : [
                  `${change}the last pulumi up failed, so members may still run the list before ${format(from)}. Keep ${format(from)}, or only append to it, until pulumi up succeeds.`,
              ];
    }
    if (!from.includes(nextSigner)) {
        return [
            `${change}CA ${nextSigner} would sign before the members trust it. Run pulumi up with ${format([currentSigner, nextSigner])} first. The new list must start with one of ${format(from)} and contain ${currentSigner}.`,
        ];
    }
    return to.includes(currentSigner)
        ? []
        : [
              `${change}CA ${currentSigner} signed the members' current certificate and would lose their trust. Run pulumi up with ${format([nextSigner, currentSigner])} first. The new list must start with one of ${format(from)} and contain ${currentSigner}.`,
          ];
}

const listOf = (list: unknown) => (list ?? FIRST_CA) as number[];
const format = (list: number[]) => JSON.stringify(list);
