/** The options as each source of certificates sees them. There are two during `tlsMigration`. */
import type { EtcdTls } from "../args";
import type { EtcdOptions } from "../config/options";
import { overridden } from "../config/outputs";
import { certificateSources } from "../shared/tls-sources";

/** The options of each source that has this mode, the active one first. */
export const sourcesWith = (mode: EtcdTls, options: EtcdOptions): EtcdOptions[] =>
    certificateSources(options)
        .filter(({ tls }) => tls === mode)
        .map((source) => overridden(options, source));
