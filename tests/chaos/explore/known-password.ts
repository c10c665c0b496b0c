/** docs/troubleshooting.md, 'Wrong root password': the way out where the Secret has moved on twice, and etcd has not. */
import { login } from "../../support/shell/client";
import type { World } from "./world";

/**
 * `previousRootPassword` becomes the one that etcd knows. Not where that is one of the two in the Secret: then the members must get on by
 * themselves.
 */
export async function nameKnownPassword(world: World): Promise<void> {
    const { passwords } = world;
    const pods = world.ordinals.map((ordinal) => world.pod(ordinal));
    const refused = pods.find((pod) => pod.file("state/status").includes("'Wrong root password'"));
    for (const password of passwords.slice(2)) {
        if (refused && (await login(refused.clientUrl, password).catch(() => undefined))) {
            passwords.splice(1, 0, ...passwords.splice(passwords.indexOf(password), 1));
            pods.forEach((pod) => world.giveSecrets(pod));
            return;
        }
    }
}
