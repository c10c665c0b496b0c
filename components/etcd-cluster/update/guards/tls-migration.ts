/**
 * Guards changes of the certificates' source. During a rollout some members run the old settings and some the new ones, so each
 * must accept what the other presents. That allows one step at a time, forward or back: prepare, switch, and the end.
 */
import type { Recorded } from "../../resources/shared/context";
import { parseIssuer } from "../../settings/formats/tls-issuer";
import type { EtcdOptions } from "../../settings/options";
import { tlsSourcesOf } from "../../settings/options/tls-sources";
import { FIRST_CA } from "../../settings/topics/tls";
import type { EtcdTlsStage } from "../../settings/types/tls";

type TlsSource = Pick<EtcdOptions, "tls" | "tlsSecret" | "tlsIssuer" | "tlsCaGenerations" | "tlsMigration">;

const GUIDE = "See docs/tls-and-secrets.md, 'Change TLS on a running cluster'.";

/** Restores the TLS defaults, which are not recorded. */
const settingsOf = (inputs: Recorded) =>
    ({ ...inputs, tls: inputs.tls ?? "off", tlsCaGenerations: inputs.tlsCaGenerations ?? FIRST_CA }) as TlsSource;

function nameOf({ tls, tlsSecret, tlsIssuer, tlsCaGenerations }: TlsSource): string {
    const issuer = tlsIssuer === undefined ? undefined : parseIssuer(tlsIssuer);
    const details = [
        ...(tlsSecret === undefined ? [] : [`Secret ${tlsSecret}`]),
        ...(issuer === undefined ? [] : [`${issuer.kind}.${issuer.group}/${issuer.name}`]),
        ...(tlsCaGenerations.join() === FIRST_CA.join() ? [] : [`generation ${tlsCaGenerations.join()}`]),
    ];
    return details.length === 0 ? tls : `${tls} (${details.join(", ")})`;
}

/** A position on the way between two sources. Outside a migration, both are the same. */
interface Position {
    from: string;
    to: string;
    stage?: EtcdTlsStage;
}

function positionOf(settings: TlsSource): Position {
    const [active, other = active] = tlsSourcesOf(settings);
    const stage = settings.tlsMigration?.stage;
    const [from, to] = stage === "prepare" ? [active, other] : [other, active];
    return { from: nameOf(from), to: nameOf(to), stage };
}

/** Whether `next` is the step after `previous`. */
function follows(previous: Position, next: Position): boolean {
    switch (previous.stage) {
        case undefined:
            return next.stage === "prepare" && next.from === previous.to;
        case "prepare":
            return next.stage === "switch" && next.from === previous.from && next.to === previous.to;
        case "switch":
            return next.stage === undefined && next.to === previous.to;
    }
}

/** One message if the change is refused, otherwise none. `succeeded` refers to the last `pulumi up`. */
export function tlsRefusals(before: Recorded, after: Recorded, succeeded: boolean): string[] {
    const current = settingsOf(before);
    const desired = settingsOf(after);
    const from = positionOf(current);
    const to = positionOf(desired);
    const isSame = from.from === to.from && from.to === to.to && from.stage === to.stage;
    // In the first stage no member uses the new source yet, so a mistake in it can be corrected.
    const isCorrection = from.stage === "prepare" && to.stage === "prepare" && from.from === to.from;
    // The first stage changes nothing that a member presents, so it may follow a failed update, such as a failed step back.
    const mayAdvance = succeeded || to.stage === "prepare";
    if (isSame || isCorrection || follows(to, from) || (mayAdvance && follows(from, to))) {
        return [];
    }
    if (follows(from, to)) {
        return [
            `  TLS cannot go to the next stage yet: the last pulumi up failed, so members may still run the stage before it. Finish that update with its settings, or revert it. ${GUIDE}`,
        ];
    }
    return [`  ${from.stage === undefined ? firstStep(current, desired) : nextStep(from)}`];
}

function nextStep({ from, to, stage }: Position): string {
    const command =
        stage === "prepare" ? "pulumi config set --path tlsMigration.stage switch" : "pulumi config rm tlsMigration";
    const back =
        stage === "prepare"
            ? `restore tls, tlsSecret, tlsIssuer and tlsCaGenerations as they were for ${from}, and remove tlsMigration`
            : "set tlsMigration.stage to prepare";
    return `TLS is at the stage ${stage} of a migration from ${from} to ${to}, and no stage can be skipped. Keep both sources as they are. To go back, ${back}. ${GUIDE} The next stage is:\n    ${command}`;
}

function firstStep(current: TlsSource, desired: TlsSource): string {
    const members = [current.tls, desired.tls].includes("off") ? "with and without TLS" : "with different CAs";
    const lead = `tls cannot be changed from ${nameOf(current)} to ${nameOf(desired)} in one step: members ${members} cannot connect to each other.`;
    if (desired.tls === "off") {
        return `${lead} To turn TLS off, set tls back to ${current.tls}, set tlsMigration.from to off, and apply the stages in reverse: switch, then prepare. Finally set tls to off and remove tlsMigration. ${GUIDE}`;
    }
    if (current.tlsCaGenerations.length > 1) {
        return `${lead} Finish the rotation of the CA first. ${GUIDE}`;
    }
    const [generation] = current.tlsCaGenerations as [number];
    const issues = ({ tls }: TlsSource) => tls === "generated" || tls === "cert-manager";
    const fields = { stage: "prepare", from: current.tls, secret: current.tlsSecret, issuer: current.tlsIssuer };
    const values = {
        ...Object.fromEntries(Object.entries(fields).map(([field, value]) => [`tlsMigration.${field}`, value])),
        "tlsMigration.generation": issues(current) && generation !== FIRST_CA[0] ? generation : undefined,
        // The two certificates need different Secrets.
        "'tlsCaGenerations[0]'": issues(current) && issues(desired) ? generation + 1 : undefined,
    };
    const commands = Object.entries(values)
        .filter(([, value]) => value !== undefined)
        .map(([key, value]) => `    pulumi config set --plaintext --path ${key} ${value}`);
    return [
        `${lead} If you meant to keep TLS as it is, restore its settings. Otherwise migrate in three updates. ${GUIDE} For the first, run these commands and then pulumi up:`,
        ...commands,
    ].join("\n");
}
