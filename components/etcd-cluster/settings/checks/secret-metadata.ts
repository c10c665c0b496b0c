/** Refuses labels and annotations of Secrets that belong to Pulumi, to the program or to cert-manager. */
import { RESERVED_PREFIX } from "../../names";
import type { Options } from "../options";
import { certificateSources } from "../options/tls-sources";
import type { Problem } from "../values/problem";
import { conflict, reservedLabels, type FeatureCheck } from "./findings";

/** The annotations that cert-manager's webhook refuses for a Certificate's Secret. */
const OF_CERT_MANAGER = /^cert-manager\.io\/(?!allow-direct-injection$)/;

const reservedNames = (path: string, entries: Record<string, string>, reserved: RegExp): Problem[] =>
    Object.entries(entries)
        .filter(([name]) => reserved.test(name))
        .map(([name, value]) => ({
            key: `${path}.${name}`,
            value,
            fix: `The prefix ${name.split("/")[0]!}/ is reserved. Choose another name.`,
        }));

const refusedByCertManager = (options: Options, path: string, annotations: Record<string, string>): Problem[] =>
    certificateSources(options, "cert-manager").length > 0 ? reservedNames(path, annotations, OF_CERT_MANAGER) : [];

export const SECRET_METADATA_CHECKS: FeatureCheck[] = [
    conflict(["clients", "tls", "tlsMigration"], (options, { clients = {} }) =>
        Object.entries(clients).flatMap(([name, { labels = {}, annotations = {} }]) => [
            ...[reservedLabels(`clients.${name}.labels`, labels)].flat(),
            ...reservedNames(`clients.${name}.labels`, labels, RESERVED_PREFIX),
            ...reservedNames(`clients.${name}.annotations`, annotations, RESERVED_PREFIX),
            ...refusedByCertManager(options, `clients.${name}.annotations`, annotations),
        ]),
    ),
    conflict(["commonAnnotations", "tls", "tlsMigration"], (options) =>
        refusedByCertManager(options, "commonAnnotations", options.commonAnnotations),
    ),
];
