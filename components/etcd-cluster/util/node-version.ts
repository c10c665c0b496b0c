export const OLDEST_MAJOR = 26;

/**
 * npm only warns about `engines`. On an older Node.js, the Kubernetes client may fail to load, and an update would then run without
 * its checks.
 */
export function requireNodeVersion(Failure: new (message: string) => Error): void {
    const { node } = process.versions;
    if (parseInt(node) < OLDEST_MAJOR) {
        throw new Failure(
            `etcd-cluster needs Node.js ${OLDEST_MAJOR} or later, but this is ${node}. Install it (https://nodejs.org/), and run the command again.`,
        );
    }
}
