/** The etcd flags that only work with TLS. `etcd-cluster` loads this file at every start, so it must not import the Pulumi SDK. */

export const requiresTls = (flag: string): boolean => /^(tls-|cipher-suites$)/.test(flag);
