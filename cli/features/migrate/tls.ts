/** The steps between two sources of certificates: the old one, prepare, switch, the new one. They work in either direction. */
import type { EtcdTls, EtcdTlsStage } from "../../../components/etcd-cluster/for-cli";
import type { Cluster } from "../../cluster/cluster";
import type { Procedure, Settings, Step } from "../../procedures/procedure";
import { Refusal, UsageError } from "../../terminal/errors";
import { quoted } from "../../terminal/output";
import { RESTARTS } from "../rotate/rotations";
import { refuseCertificateLogins, withoutConflicts } from "./tls-dependents";

type Source = Pick<Settings, "tls" | "tlsSecret" | "tlsIssuer" | "tlsCaGenerations">;

const OFF: Source = { tls: "off" };

const sourceId = ({ tls, tlsSecret, tlsIssuer }: Source): string =>
    JSON.stringify([
        tls,
        tlsSecret,
        tlsIssuer
            ?.toLowerCase()
            .replace(".cert-manager.io/", "/")
            .replace(/^issuer\//, ""),
    ]);

const issues = ({ tls }: Source): boolean => tls === "generated" || tls === "cert-manager";

export function tlsMigration(tls: EtcdTls, { secret, issuer }: { secret?: string; issuer?: string }): Procedure {
    if ((tls === "secret") !== (secret !== undefined) || (issuer !== undefined && tls !== "cert-manager")) {
        throw new UsageError(
            "the mode secret needs --secret NAME, and no other takes it. Only cert-manager takes --issuer.",
        );
    }
    const target = { tls, tlsSecret: secret, tlsIssuer: issuer };
    const flags = [...(secret ? ["--secret", secret] : []), ...(issuer ? ["--issuer", issuer] : [])];
    return {
        subject: "tls",
        command: ["migrate tls", tls, ...flags.map(quoted)].join(" "),
        goal: () => sourceId(target),
        next(settings, cluster) {
            if (tls === "off") {
                refuseCertificateLogins(settings);
            }
            const step = nextStep(settings, target, cluster);
            return step && withoutConflicts(step, settings);
        },
    };
}

function nextStep(settings: Settings, target: Source, cluster: Cluster): Step | undefined {
    const { tlsMigration: migration } = settings;
    if (!migration) {
        if (sourceId(settings) === sourceId(target)) {
            return undefined;
        }
        if ((settings.tlsCaGenerations?.length ?? 1) > 1) {
            throw new Refusal(`a rotation of the CA is unfinished. Finish it first: ${cluster.command("rotate ca")}`);
        }
        return target.tls === "off"
            ? { effect: `Clients may also use HTTP. ${RESTARTS}`, settings: atStage(settings, OFF, settings, "switch") }
            : begin(settings, settings, target);
    }
    const { stage, from: tls, secret: tlsSecret, issuer: tlsIssuer, generation } = migration;
    const old = { tls, tlsSecret, tlsIssuer, tlsCaGenerations: generation ? [generation] : undefined };
    const isForward = sourceId(target) === sourceId(settings);
    if (!isForward && sourceId(target) !== sourceId(old)) {
        if (stage === "switch" || target.tls === "off") {
            throw new Refusal(
                `the migration from ${tls} to ${settings.tls} is unfinished. Migrate to one of the two first.`,
            );
        }
        return begin(settings, old, target);
    }
    const left = isForward ? old : settings;
    const reached = isForward ? settings : old;
    return (stage === "prepare") === isForward
        ? {
              ...changeOver(left, reached, cluster),
              settings: atStage(settings, old, settings, isForward ? "switch" : "prepare"),
          }
        : { ...end(left, reached), settings: settled(settings, reached), isLast: true };
}

function begin(settings: Settings, old: Source, target: Source): Step {
    // The two certificates need different Secrets.
    const tlsCaGenerations = issues(old) && issues(target) ? [(old.tlsCaGenerations?.[0] ?? 1) + 1] : undefined;
    return {
        effect: `${old.tls === "off" ? "Clients may also use HTTPS" : "The members also trust the new CA"}. ${RESTARTS}`,
        settings: atStage(settings, old, { ...target, tlsCaGenerations }, "prepare"),
    };
}

function changeOver(left: Source, reached: Source, cluster: Cluster): Omit<Step, "settings"> {
    const read = cluster.callCommand(`${cluster.name}-0`, ["credentials", "trusted-cas"]);
    if (reached.tls === "off") {
        return { effect: `Peers use HTTP, and the advertised URLs change to it. ${RESTARTS}` };
    }
    return left.tls === "off"
        ? {
              first: "Give the CA to the clients that take their URLs from the member list, the outputs or their Secrets.",
              effect: `Peers use HTTPS, and the advertised URLs change to it. ${RESTARTS}`,
          }
        : {
              first: `Make every client trust both CAs. To read them: ${read}`,
              effect: `The members present the certificate of ${reached.tls}. ${RESTARTS}`,
          };
}

function end(left: Source, reached: Source): Omit<Step, "settings"> {
    if (left.tls === "off" || reached.tls === "off") {
        const scheme = left.tls === "off" ? "HTTPS" : "HTTP";
        return { first: `Move all clients to ${scheme}.`, effect: `Only ${scheme} is accepted. ${RESTARTS}` };
    }
    const secrets = reached.tls === "cert-manager" ? " Move each application to its .tls Secret." : "";
    return {
        first: `Replace any client certificates of the other CA.${secrets}`,
        effect: `The other CA is no longer trusted. ${RESTARTS}`,
    };
}

const settled = (settings: Settings, { tls, tlsSecret, tlsIssuer, tlsCaGenerations }: Source): Settings => ({
    ...settings,
    ...{ tls, tlsSecret, tlsIssuer, tlsCaGenerations, tlsMigration: undefined },
});

const atStage = (settings: Settings, old: Source, target: Source, stage: EtcdTlsStage): Settings => ({
    ...settled(settings, target),
    tlsMigration: {
        stage,
        from: old.tls,
        secret: old.tlsSecret,
        issuer: old.tlsIssuer,
        generation: old.tlsCaGenerations?.[0],
    },
});
