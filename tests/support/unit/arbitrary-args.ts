// Random arguments: either all individually valid, or with a few invalid ones. Values come from argument-cases/ and from
// generators.
import * as fc from "fast-check";

import type { EtcdClusterArgs } from "../../../components";
import type { PlainArgs } from "../../../components/etcd-cluster/settings/values/setting";
import { CASES, HOSTILE, type Cases } from "./argument-cases";

type Key = keyof EtcdClusterArgs;
const KEYS = Object.keys(CASES) as Key[];

/** A fixed seed makes failures reproducible. */
export const SEED = 20240229;

const quantity = fc
    .tuple(
        fc.oneof(
            fc.integer({ min: 0, max: 5000 }).map(String),
            fc.constantFrom("0.5", "1.", ".5", "1.0000000001", "+2"),
        ),
        fc.constantFrom(
            "",
            "n",
            "u",
            "m",
            "k",
            "M",
            "G",
            "T",
            "P",
            "E",
            "Ki",
            "Mi",
            "Gi",
            "Ti",
            "Pi",
            "Ei",
            "e3",
            "E-3",
        ),
    )
    .map((parts) => parts.join(""));

const label = fc.stringMatching(/^[A-Za-z0-9]([-A-Za-z0-9_.]{0,20}[A-Za-z0-9])?$/);
const list = fc.dictionary(fc.constantFrom("cpu", "memory", "ephemeral-storage"), quantity);

/** Mostly valid values. For the rest, validation must agree with the API server. */
const GENERATED: Partial<Record<Key, fc.Arbitrary<unknown>>> = {
    name: fc.stringMatching(/^[a-z]([-a-z0-9]{0,30}[a-z0-9])?$/),
    storageSize: quantity,
    quotaBackendBytes: quantity,
    storageSelector: fc.dictionary(
        fc.oneof(
            label,
            fc.tuple(fc.domain(), label).map((both) => both.join("/")),
        ),
        label,
    ),
    resources: fc.record({ requests: list, limits: list }, { requiredKeys: [] }),
    clusterDomain: fc.domain(),
    externalHost: fc.oneof(fc.ipV4(), fc.ipV6(), fc.domain()),
    rootPassword: fc.string({ minLength: 8, maxLength: 128, unit: "grapheme-ascii" }),
};

const valid = (key: Key): fc.Arbitrary<unknown> => {
    const { good, together = [] } = CASES[key];
    const known = fc.constantFrom(...good, ...together);
    const generated = GENERATED[key];
    return generated ? fc.oneof({ arbitrary: known, weight: 2 }, { arbitrary: generated, weight: 1 }) : known;
};

function invalid(key: Key): fc.Arbitrary<unknown> {
    const { type, range, carry = (text) => [text] }: Cases = CASES[key];
    return fc.oneof(fc.constantFrom(...type, ...range), fc.constantFrom(...HOSTILE.flatMap(carry)), fc.jsonValue());
}

const each = (of: (key: Key) => fc.Arbitrary<unknown>) => Object.fromEntries(KEYS.map((key) => [key, of(key)]));

/** Each argument is set one time in six, so that defaults and small combinations are covered too. */
const sparse = (of: (key: Key) => fc.Arbitrary<unknown>) =>
    fc
        .record(
            each((key) =>
                fc.oneof({ arbitrary: fc.constant(undefined), weight: 5 }, { arbitrary: of(key), weight: 1 }),
            ),
        )
        .map((args) => Object.fromEntries(Object.entries(args).filter(([, value]) => value !== undefined)));

/** Adds the arguments that the chosen ones require. */
function withRequirements(args: PlainArgs): PlainArgs {
    const needs: PlainArgs = {
        ...(args.tlsClientAuth && { tls: "generated" }),
        ...((args.tlsCaGenerations ?? args.tlsLifetime) && { tls: "generated" }),
        ...((args.tls === "secret" || args.tlsSecret !== undefined) && { tls: "secret", tlsSecret: "certificates" }),
        ...((args.tlsIssuer ?? args.tlsKeyAlgorithm) !== undefined && { tls: "cert-manager", tlsSecret: undefined }),
        ...(args.rootPasswordSecretKey !== undefined && { rootPasswordSecret: args.rootPasswordSecret ?? "mine" }),
        ...((args.rootPasswordSecret ?? args.rootPasswordSecretKey) !== undefined && {
            rootPassword: undefined,
            previousRootPassword: undefined,
        }),
        ...(args.recoverSnapshot !== undefined && { recoverFrom: 0 }),
        ...(args.recoverSnapshot?.startsWith("backup:") && { backup: { schedule: "@daily", volume: "backups" } }),
        ...(args.confirmRollback !== undefined && {
            ...{ recoverFrom: 0, recoverSnapshot: "backup:latest" },
            backup: args.backup ?? { schedule: "@daily", volume: "backups" },
        }),
        ...((args.apiServerCidrs ?? []).length > 0 && { egress: "restricted" }),
        ...(args.quotaBackendBytes !== undefined && { storageSize: "64Gi" }),
        ...(args.version !== undefined && { allowVulnerableVersion: true }),
        ...(args.monitoring !== undefined && { monitoringNamespace: "monitoring" }),
        ...(args.nodePort !== undefined && { clientServiceType: "NodePort" }),
        ...((args.loadBalancerClass !== undefined || args.loadBalancerSourceRanges !== undefined) && {
            clientServiceType: "LoadBalancer",
        }),
        ...((args.loadBalancerClass !== undefined ||
            args.clientServiceType === "LoadBalancer" ||
            args.memberServices?.type === "LoadBalancer" ||
            args.loadBalancerSourceRanges?.length === 0) && { loadBalancerSourceRanges: ["10.0.0.0/8"] }),
        ...(args.etcdFlags !== undefined && {
            version: undefined,
            image: undefined,
            tls: undefined,
            tlsSecret: undefined,
        }),
        ...(args.confirmStorageMigration !== undefined && {
            ...{ storageClass: undefined, storageSelector: undefined, storageSize: undefined },
            ...{ quotaBackendBytes: undefined, replicas: undefined },
        }),
        ...((args.adopt || (args.joinExisting ?? []).length > 0) && {
            ...{ tls: "off", tlsSecret: undefined, tlsIssuer: undefined },
            ...{ tlsClientAuth: undefined, tlsCaGenerations: undefined, egress: undefined, apiServerCidrs: undefined },
            ...{ tlsMigration: undefined, confirmStorageMigration: undefined },
            ...{ clients: undefined, tlsExtraNames: undefined, ...(args.adopt && { joinExisting: undefined }) },
        }),
    };
    const all = { ...args, ...needs };
    return {
        ...all,
        ...((all.tls === "off" || all.tls === "secret") && { tlsLifetime: undefined }),
        ...(all.tls !== "cert-manager" && { tlsKeyAlgorithm: undefined }),
    };
}

/** Individually valid arguments. They may conflict, but most get the arguments that they require. */
const single = sparse(valid) as fc.Arbitrary<PlainArgs>;
export const plausibleArgs = fc.oneof(
    { arbitrary: single.map(withRequirements), weight: 3 },
    { arbitrary: single, weight: 1 },
);

const invalidArgs = fc
    .subarray(KEYS, { minLength: 1, maxLength: 3 })
    .chain((keys) => fc.record(Object.fromEntries(keys.map((key) => [key, invalid(key)]))));

/** Two thirds plausible, one third with invalid values. */
export const arbitraryArgs = fc.oneof(
    { arbitrary: plausibleArgs, weight: 2 },
    { arbitrary: fc.tuple(plausibleArgs, invalidArgs).map(([args, bad]) => ({ ...args, ...bad })), weight: 1 },
) as fc.Arbitrary<EtcdClusterArgs>;
