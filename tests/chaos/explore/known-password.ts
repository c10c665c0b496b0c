/**
 * Follows docs/troubleshooting.md, 'Wrong root password', when the Secret has changed twice and etcd's password has
 * not.
 */
import { login } from "../../support/shell/client";
import type { World } from "./world";

/**
 * Sets `previousRootPassword` to the password that etcd accepts. Does nothing if the Secret already holds that
 * password, because the members must then recover by themselves.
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
