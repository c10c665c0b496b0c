/** The paths of the checkout and of the cache, which holds everything that is created outside the checkout. */
import * as os from "os";
import * as path from "path";

export const CHECKOUT = path.join(__dirname, "../..");

/** A path in the cache of tools, stack states and local clusters. `PULUMI_ETCD_CACHE` overrides its location. */
export function cacheDirectory(...parts: string[]): string {
    const base = process.env.XDG_CACHE_HOME || path.join(os.homedir(), ".cache");
    return path.join(process.env.PULUMI_ETCD_CACHE || path.join(base, "pulumi-etcd"), ...parts);
}
