// Gives each test file its own namespace, and a kubectl for that namespace to make changes outside Pulumi.
import { randomBytes } from "node:crypto";
import { kubectl as onCluster } from "../../support/e2e/kubectl";

let current = "";

export function kubectl(...args: string[]): Promise<string> {
    return onCluster("--namespace", current, ...args);
}

/** Registers hooks that create and delete the namespace. The returned function gives its name once it is created. */
export function withNamespace(): () => string {
    let name = "";
    before(async () => {
        name = `plugins-${randomBytes(4).toString("hex")}`;
        current = name;
        await kubectl("create", "namespace", name);
    });
    after(async () => {
        await kubectl("delete", "namespace", name, "--wait=false");
    });
    return () => name;
}
