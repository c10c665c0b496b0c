/** The command line of `check`. */
import { InvalidArgumentError, type Command } from "commander";

import type { EtcdClusterArgs } from "../../../components";
import { described } from "../../command-line";
import type { CheckOptions } from "./check";

/** The settings that fit the cluster to a platform. Other settings would change what is checked, or reach outside the namespace. */
const PLATFORM_KEYS: (keyof EtcdClusterArgs)[] = [
    ...(["storageClass", "storageSize", "version", "resources", "helperResources"] as const),
    ...(["image", "toolboxImage", "kubectlImage", "imageRegistry", "imagePullPolicy"] as const),
    ...(["affinity", "topologySpread", "nodeSelector", "tolerations", "priorityClassName"] as const),
    ...(["podSecurity", "pod", "podLabels", "podAnnotations", "commonLabels", "commonAnnotations"] as const),
    ...(["clusterDomain", "egress", "apiServerCidrs", "stableAddresses"] as const),
];

export function setting(text: string, earlier: object = {}): object {
    const [, given, value] = /^\s*([^=]*?)\s*=\s*(.*?)\s*$/s.exec(text) ?? [];
    const key = PLATFORM_KEYS.find((each) => each.toLowerCase() === given?.toLowerCase());
    if (!key) {
        throw new InvalidArgumentError(`Use KEY=VALUE with one of these keys: ${PLATFORM_KEYS.join(", ")}.`);
    }
    try {
        return {
            ...earlier,
            [key]: /^[[{]|^(true|false)$/.test(value!) ? (JSON.parse(value!) as object) : value || undefined,
        };
    } catch {
        throw new InvalidArgumentError('Write a list or a map as JSON, such as nodeSelector=\'{"pool":"etcd"}\'.');
    }
}

export function addCheck(program: Command): void {
    described(
        program,
        "check",
        "Tests this package on your Kubernetes cluster, in a new namespace that it deletes afterwards. It needs --context and the Pulumi CLI, and takes neither -n nor --name.",
        ["check --context staging", "check --context staging --set storageClass=fast --set podSecurity=platform"],
    )
        .option("--set <key=value>", "a setting that your platform needs; lists and maps are JSON", setting)
        .addHelpText("after", `\nKeys for --set:\n  ${PLATFORM_KEYS.join(", ").replace(/(.{70,}?,) /g, "$1\n  ")}`)
        .action(async function (this: Command) {
            // No other command needs Pulumi's packages, which take seconds to load.
            // eslint-disable-next-line @typescript-eslint/no-require-imports
            const { check } = require("./check") as typeof import("./check");
            process.exitCode = await check(this.optsWithGlobals<CheckOptions>());
            // An interrupted step may still be waiting.
            process.stdout.write("", () => process.exit());
        });
}
