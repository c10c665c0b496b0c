/** The steps that rotate the CA and an application's login. */
import { clientSecretName, FIRST_CA } from "../../../components/etcd-cluster/for-cli";
import type { Procedure } from "../../procedures/procedure";
import { Refusal, UsageError } from "../../terminal/errors";
import { quoted } from "../../terminal/output";

export const RESTARTS = "The members restart one at a time.";
export const ENDS_WATCHES = "The members restart one at a time, to end its open watches.";

export const CA_ROTATION: Procedure = {
    subject: "ca",
    command: "rotate ca",
    next(settings, cluster) {
        const { tls, tlsMigration, tlsClientAuth, tlsCaGenerations: trusted = FIRST_CA } = settings;
        if (tls !== "generated" || tlsMigration) {
            throw new Refusal(
                tlsMigration
                    ? "a TLS migration is unfinished. Finish it first."
                    : `tls is ${tls}, so the program has no CA to rotate. To move to another source of certificates, see: ${cluster.command("migrate tls --help")}`,
            );
        }
        const newest = Math.max(...trusted);
        const withCas = (...tlsCaGenerations: number[]) => ({ ...settings, tlsCaGenerations });
        if (trusted.length === 1) {
            const effect = `CA ${newest + 1} is created, and trusted beside the old one. ${RESTARTS}`;
            return { effect, settings: withCas(newest, newest + 1) };
        }
        if (trusted[0] !== newest) {
            return {
                first: "Make every client trust both CAs. They are in the output caCert, and in ca.crt of the applications' Secrets.",
                effect: `CA ${newest} signs the certificates. ${RESTARTS}`,
                settings: withCas(newest, ...trusted.filter((each) => each !== newest)),
            };
        }
        return {
            first: tlsClientAuth ? "Make every client present its new certificate." : undefined,
            effect: `The old CA is no longer trusted, and its key is deleted. ${RESTARTS}`,
            settings: withCas(newest),
            isLast: true,
        };
    },
};

export const loginRotation = (client: string): Procedure => ({
    subject: `login ${client}`,
    command: `rotate login ${quoted(client)}`,
    keepsPods: true,
    next(settings, cluster) {
        const { clients } = settings;
        if (!Object.hasOwn(clients, client)) {
            throw new UsageError(
                `there is no client ${client}. The clients are: ${Object.keys(clients).join(", ") || "none"}`,
            );
        }
        const [current, previous] = clients[client]!.generations as [number, number?];
        const withUsers = (...generations: number[]) => ({
            ...settings,
            clients: { ...clients, [client]: { generations } },
        });
        const secret = clientSecretName(cluster.name, client);
        return previous === undefined
            ? {
                  effect: `A new user goes into the Secret ${secret}. The old user keeps working.`,
                  settings: withUsers(current + 1, current),
              }
            : {
                  first: `Restart the application, or make it read the Secret ${secret} again.`,
                  effect: `The old user is deleted. ${ENDS_WATCHES}`,
                  settings: withUsers(current),
                  isLast: true,
              };
    },
});
