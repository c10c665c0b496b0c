import * as pulumi from "@pulumi/pulumi";

import type { Context } from "../../resources/shared/context";
import { CHECKS } from "../../settings/checks";
import { findingsOf } from "../../settings/checks/findings";
import { inputsOf, type EtcdOptions, type OptionKey } from "../../settings/options";
import type { EtcdClusterArgs } from "../../settings/types";
import type { Key } from "../../settings/values/setting";
import { redacted } from "../../util/redact";
import { derive } from "../../util/unresolved";

/** Logs each warning as soon as the options that it depends on are known. `args` lets it quote a value as the user wrote it. */
export function logWarnings(
    { options, parent, secrets }: Pick<Context, "options" | "parent" | "secrets">,
    args: EtcdClusterArgs,
): void {
    const log = (texts: unknown[], hidden: string[] = []) =>
        texts.forEach((text) => void pulumi.log.warn(redacted(String(text), hidden), parent));
    for (const check of CHECKS.filter(({ kind }) => kind === "warning")) {
        const inputs = {
            values: inputsOf(options, check.keys as OptionKey[]),
            given: Object.fromEntries(check.keys.map((key): [Key, unknown] => [key, args[key]])),
        };
        const found = derive(inputs, ({ values, given }) =>
            findingsOf(check, { ...options, ...values } as EtcdOptions, given),
        );
        if (Array.isArray(found)) {
            log(found);
        } else {
            found.apply(async (texts) => log(texts, await secrets));
        }
    }
}
