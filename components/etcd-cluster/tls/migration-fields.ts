/** Validation of `tlsMigration`, alone and against the other TLS settings. */
import { EtcdTls, EtcdTlsStage } from "../args";
import { parseIssuer } from "./issuer-reference";
import { fieldsOf } from "../config/spelling/respell";
import { isInteger, isObjectName, isOneOf, isRecord } from "../config/checks";
import { fieldProblems, type Fields } from "../config/fields";
import type { Problem } from "../config/problem";

export const TLS_MIGRATION_SHAPE = "an object with stage and from, and optionally secret, issuer or generation";

const FIELDS: Fields = {
    stage: { check: isOneOf(Object.values(EtcdTlsStage)), allowed: "prepare or switch", required: true },
    from: {
        check: isOneOf(Object.values(EtcdTls)),
        allowed: "the previous value of tls: off, generated, secret or cert-manager",
        required: true,
    },
    secret: { check: isObjectName, allowed: "the previous value of tlsSecret" },
    issuer: {
        check: (value) => typeof value === "string" && parseIssuer(value) !== undefined,
        allowed: "the previous value of tlsIssuer",
    },
    generation: { check: isInteger(1, 999_999), allowed: "the number that tlsCaGenerations had" },
};

export const tlsMigrationSpelling = fieldsOf(FIELDS);

/** Every problem in `tlsMigration`, by field. */
export function tlsMigrationProblems(value: unknown): Problem[] {
    if (!isRecord(value)) {
        return [{ key: "tlsMigration", value, allowed: TLS_MIGRATION_SHAPE }];
    }
    const { from, secret, issuer, generation } = value;
    const checks: [conflicts: boolean, field: string, fix: string][] = [
        [
            (from === "secret") !== (secret !== undefined),
            "secret",
            "Set it exactly if tlsMigration.from is secret, to the previous value of tlsSecret.",
        ],
        [
            issuer !== undefined && from !== "cert-manager",
            "issuer",
            "It requires tlsMigration.from cert-manager. Unset it.",
        ],
        [
            generation !== undefined && (from === "off" || from === "secret"),
            "generation",
            `With tlsMigration.from ${String(from)}, unset it.`,
        ],
    ];
    const problems = fieldProblems("tlsMigration", value, FIELDS);
    return problems.length > 0
        ? problems
        : checks
              .filter(([conflicts]) => conflicts)
              .map(([, field, fix]) => ({ key: `tlsMigration.${field}`, value: value[field], fix }));
}
