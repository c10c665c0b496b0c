/** Conflicts between a storage or TLS migration and the other settings. */
import type { EtcdOptions } from "../config/options";
import { confirmationOf } from "../storage/target";
import { certificateSources } from "../shared/tls-sources";
import type { Finding } from "../validation/conflicts";

export function storageMigrationConflicts(options: EtcdOptions): Finding[] {
    const { confirmStorageMigration: value, replicas, adopt, joinExisting } = options;
    const problem = (fix: string) => ({ key: "confirmStorageMigration", value, fix });
    return value === undefined
        ? []
        : [
              value !== confirmationOf(options) &&
                  problem(
                      `It does not match the storage settings. Unset it if its migration has finished. To move to these settings, set it to ${confirmationOf(options)}.`,
                  ),
              replicas < 3 &&
                  problem(
                      `With ${replicas} replicas, replacing a volume loses the quorum or the data. Set replicas to 3 for the migration, and scale down afterwards.`,
                  ),
              (adopt || joinExisting.length > 0) &&
                  problem("Finish the adoption or the join first, and unset adopt and joinExisting."),
          ];
}

export function tlsMigrationConflicts(options: EtcdOptions): Finding {
    const { tls, tlsMigration, tlsCaGenerations } = options;
    if (tlsMigration === undefined) {
        return undefined;
    }
    const problem = (fix: string) => ({ key: "tlsMigration", value: tlsMigration, fix });
    if (tls === "off") {
        return problem("It requires tls to name the new source of certificates. Set that, or unset tlsMigration.");
    }
    const [one, other] = certificateSources(options);
    if (other === undefined) {
        return undefined;
    }
    if (one!.tls === other.tls && one!.tlsSecret === other.tlsSecret && one!.tlsIssuer === other.tlsIssuer) {
        return problem("It names the same source of certificates as tls. Change tls, or unset tlsMigration.");
    }
    const generation = tlsMigration.generation ?? 1;
    const isShared = one!.tls !== "secret" && other.tls !== "secret" && tlsCaGenerations.includes(generation);
    const fix = `The old and the new certificate need different Secrets. Set it to [${generation + 1}].`;
    return isShared && { key: "tlsCaGenerations", value: tlsCaGenerations, fix };
}
