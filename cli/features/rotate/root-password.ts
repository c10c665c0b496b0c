/** The steps that rotate a root password that Pulumi manages. The members need both passwords until etcd has the new one. */
import { randomBytes } from "crypto";

import { COMPONENT_TYPE, PASSWORD_KEY } from "../../../components/etcd-cluster/for-cli";
import { RESOURCE_NAME } from "../../../stacks/records";
import { readPasswords } from "../../procedures/applied";
import type { Procedure } from "../../procedures/procedure";
import { ENDS_WATCHES } from "./rotations";

export const newPassword = (): string => randomBytes(24).toString("hex");

/** The pattern includes the parent's type, because the program may have a password of the same name. */
const GENERATED_PASSWORD = `**${COMPONENT_TYPE}$random:*:RandomPassword::${RESOURCE_NAME}-root-password`;

export const OLD_PASSWORD_IS_LOST = "The old password is lost afterwards.";

export const PASSWORD_ROTATION: Procedure = {
    subject: "root-password",
    command: "rotate root-password",
    warning: OLD_PASSWORD_IS_LOST,
    keepsPods: true,
    next: (settings) => ({
        effect: settings.isRotating
            ? "The old password is removed from the Secret."
            : `Root gets a new, random password, and the old one stops working. ${ENDS_WATCHES}`,
        settings: { ...settings, isRotating: !settings.isRotating },
        isLast: settings.isRotating,
    }),

    secretKeys: ["rootPassword", "previousRootPassword"],

    async writeSecrets(stack, { isRotating }, cluster) {
        const { rootPassword, previousRootPassword } = await stack.readConfig("--show-secrets");
        const inSecret = (await readPasswords(cluster, cluster.names.rootPasswordSecret))[PASSWORD_KEY];
        // The Secret is missing only while an update replaces it, and by then the config has the previous password.
        const previous = previousRootPassword ?? inSecret!;
        // Once the Secret has a new password, etcd may have it too, so no further password may be generated.
        const isUnchanged = (inSecret ?? previous) === previous;
        if (!isRotating) {
            if (isUnchanged && rootPassword !== undefined && rootPassword !== previous) {
                await stack.set("rootPassword", previous, "secret");
            }
            await stack.change([["previousRootPassword", undefined]]);
            return [];
        }
        await stack.set("previousRootPassword", previous, "secret");
        if (rootPassword === previous) {
            await stack.set("rootPassword", newPassword(), "secret");
        }
        return rootPassword === undefined && isUnchanged ? ["--replace", GENERATED_PASSWORD] : [];
    },

    describeSecrets: ({ isRotating }, cluster) =>
        isRotating
            ? [
                  "rootPassword: a new password without spaces, as a secret",
                  `previousRootPassword: the current password, as a secret. To read it: ${cluster.kubectlCommand(`get secret ${cluster.names.rootPasswordSecret} -o 'go-template={{.data.password | base64decode}}'`)}`,
              ]
            : ["remove previousRootPassword"],
};
