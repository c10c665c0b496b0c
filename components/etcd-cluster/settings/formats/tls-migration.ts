import { EtcdTls, EtcdTlsStage, type EtcdTlsMigration } from "../types/tls";
import { isInteger, isObjectName, isOneOf } from "../values/checks";
import { fieldConflicts, fieldProblems, type Fields } from "../values/fields";
import type { Problem } from "../values/problem";
import { fieldsOf } from "../values/respell";
import { choiceOf, objectSetting } from "../values/setting";
import { parseIssuer } from "./tls-issuer";

const FIELDS: Fields<EtcdTlsMigration> = {
    stage: { ...choiceOf(EtcdTlsStage), required: true },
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

function problemsOf(value: Record<string, unknown>): Problem[] {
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
    return problems.length > 0 ? problems : fieldConflicts("tlsMigration", value, checks);
}

export const TLS_MIGRATION = objectSetting(
    "tlsMigration",
    "an object with stage and from, and optionally secret, issuer or generation",
    fieldsOf(FIELDS),
    problemsOf,
);
