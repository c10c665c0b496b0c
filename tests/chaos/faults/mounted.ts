/** Reads the Secrets that members mount. */
import type { World } from "./world";

/** The name of the Secret behind a volume of the newest pod template. */
export const mountedOf = ({ stack }: World, volume: string) =>
    stack.kubectl(
        ...["get", "statefulset", stack.name, "-o"],
        `jsonpath={.spec.template.spec.volumes[?(@.name=="${volume}")].secret.secretName}`,
    );
export const secretOf = ({ stack }: World, name: string) =>
    stack.kubectl("get", "secret", name, "--ignore-not-found", "-o", "jsonpath={.data}");
