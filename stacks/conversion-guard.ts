/** Refuses a new value that YAML has converted. One that is in effect only gets a warning, because the cluster may depend on it. */
import * as fs from "fs";

import * as pulumi from "@pulumi/pulumi";

import type { EtcdClusterArgs } from "../components";
import { attempt, known, resourceHook } from "../components/etcd-cluster/for-stacks";
import { Project } from "./project";
import { describeConversion, findConversions, type Conversion } from "./yaml-conversions";

export interface ConversionGuard {
    /** The component records the accepted conversions, for the hooks of the next update. */
    inputs: { yamlConversions: pulumi.Input<string[]> };
    hooks: Record<"beforeCreate" | "beforeUpdate", pulumi.ResourceHook[]>;
}

/** The conversions in the stack's configuration file. It warns of each, so that they show beside any other problem. */
export function readConversions(namespace: string, configured: EtcdClusterArgs): Conversion[] {
    const file = Project.find()?.configFile(pulumi.getStack());
    // The file may be missing, because a stack can keep its configuration elsewhere.
    const source = file && attempt(() => fs.readFileSync(file, "utf8"));
    const conversions = findConversions(source ?? "", namespace, configured);
    conversions.forEach((conversion) => void pulumi.log.warn(describeConversion(conversion)));
    return conversions;
}

const recordOf = ({ where, read }: Conversion): string => `${where}=${read}`;

export function conversionGuard(conversions: Conversion[]): ConversionGuard {
    const records = conversions.map(recordOf);
    const refuseExcept = (accepted: string[]): void => {
        const refused = conversions.filter((conversion) => !accepted.includes(recordOf(conversion)));
        if (refused.length > 0) {
            throw new Error(["refused, nothing was changed:", ...refused.map(describeConversion)].join("\n  "));
        }
    };
    const onCreate = resourceHook("yaml-conversions-new", () => refuseExcept([]));
    const onUpdate = resourceHook("yaml-conversions", async ({ oldInputs }) =>
        // Formats 1 to 7 have no record, so any of the values may be in effect.
        refuseExcept((await known<string[]>(oldInputs?.yamlConversions)) ?? records),
    );
    return {
        inputs: { yamlConversions: conversions.some(({ isSecret }) => isSecret) ? pulumi.secret(records) : records },
        hooks: { beforeCreate: [onCreate], beforeUpdate: [onUpdate] },
    };
}
