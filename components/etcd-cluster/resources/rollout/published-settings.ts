/** The settings that `etcd-cluster rotate` and `migrate` change. The rollout Job carries them, so they are in effect once it has succeeded. */
import type * as pulumi from "@pulumi/pulumi";

import { PUBLISHED_SETTINGS } from "../../names";
import { requiresTls } from "../../settings/formats/flags";
import { TARGET_KEYS, type StorageTarget } from "../../settings/formats/storage-target";
import { resolved, type Options } from "../../settings/options";
import { FIRST_CA } from "../../settings/topics/tls";
import type { EtcdTls, EtcdTlsKeyAlgorithm, EtcdTlsMigration } from "../../settings/types/tls";

/** The settings as a user would write them: empty and default lists are left out. */
export interface PublishedSettings extends StorageTarget {
    confirmStorageMigration?: string;
    tls: EtcdTls;
    tlsSecret?: string;
    tlsIssuer?: string;
    tlsCaGenerations?: number[];
    tlsMigration?: EtcdTlsMigration;
    tlsClientAuth?: boolean;
    tlsLifetime?: string;
    tlsKeyAlgorithm?: EtcdTlsKeyAlgorithm;
    tlsExtraNames?: string[];
    /** Set only if a flag requires TLS. `etcd-cluster` replaces the whole map, because the config may spell that flag differently. */
    etcdFlags?: Record<string, string>;
    /** The clients with `login: certificate`. This is no setting, and no procedure changes it. */
    certificateLogins?: string[];
    /** Set only if they are off, so that the command skips its check of the members' new pods too. */
    preflightChecks?: false;
    clients: Record<string, { generations: number[] }>;
}

const TLS_KEYS = [
    "tlsSecret",
    "tlsIssuer",
    "tlsClientAuth",
    "tlsLifetime",
    "tlsKeyAlgorithm",
    "tlsExtraNames",
    "etcdFlags",
] as const;

export const settingsAnnotation = (options: Options): Record<string, pulumi.Input<string>> => ({
    [PUBLISHED_SETTINGS]: resolved(options, [...TARGET_KEYS, ...TLS_KEYS, "preflightChecks"], (plain) => {
        const { storageSelector, tlsCaGenerations, tlsExtraNames, etcdFlags, layout } = plain;
        const certificateLogins = layout.clients.filter(({ login }) => login === "certificate").map(({ name }) => name);
        const settings: PublishedSettings = {
            storageClass: plain.storageClass,
            storageSize: plain.storageSize,
            storageSelector: Object.keys(storageSelector).length > 0 ? storageSelector : undefined,
            confirmStorageMigration: plain.confirmStorageMigration,
            tls: plain.tls,
            tlsSecret: plain.tlsSecret,
            tlsIssuer: plain.tlsIssuer,
            tlsCaGenerations: tlsCaGenerations.join() === FIRST_CA.join() ? undefined : tlsCaGenerations,
            tlsMigration: plain.tlsMigration,
            tlsClientAuth: plain.tlsClientAuth,
            tlsLifetime: plain.tlsLifetime,
            tlsKeyAlgorithm: plain.tlsKeyAlgorithm,
            tlsExtraNames: tlsExtraNames.length > 0 ? tlsExtraNames : undefined,
            etcdFlags: Object.keys(etcdFlags).some(requiresTls) ? etcdFlags : undefined,
            certificateLogins: certificateLogins.length > 0 ? certificateLogins : undefined,
            preflightChecks: plain.preflightChecks ? undefined : false,
            clients: Object.fromEntries(layout.clients.map(({ name, generations }) => [name, { generations }])),
        };
        return JSON.stringify(settings);
    }),
});
