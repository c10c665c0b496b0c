// etcd users for applications.

/** How an application logs in. */
export const EtcdClientLogin = {
    /** By name and password. */
    Password: "password",
    /** By a certificate that is made out to its name; members must ask for one (`tlsClientAuth`). */
    Certificate: "certificate",
} as const;
export type EtcdClientLogin = (typeof EtcdClientLogin)[keyof typeof EtcdClientLogin];

/** What may be done with keys. */
export const EtcdRights = { Read: "read", Write: "write", ReadWrite: "readwrite" } as const;
export type EtcdRights = (typeof EtcdRights)[keyof typeof EtcdRights];

/** Keys, by `prefix` or by `key`, and what may be done with them. */
export interface EtcdClientAccess {
    /** All keys that begin like this; empty for all there are. */
    prefix?: string;
    /** One key, or with `rangeEnd` the first of several. */
    key?: string;
    /** The first key behind them. */
    rangeEnd?: string;
    /** By default `readwrite`. */
    rights?: EtcdRights;
}

/** An application with a user of its own. It finds name, password or certificate, and endpoints in the Secret `<name>-client-<client>`. */
export interface EtcdClient {
    /** What it may read and write. */
    access?: EtcdClientAccess[];
    /** Whether it may do everything, also with users and members. By default `false`. */
    admin?: boolean;
    /** By default `password`. */
    login?: EtcdClientLogin;
    /** Namespace of its Secret, which must be there. By default that of the cluster. */
    namespace?: string;
    /** Numbers of its logins, one or two: the first is in the Secret, both work. `[1]`, `[2, 1]`, `[2]` is a rotation. By default `[1]`. */
    generations?: number[];
}

export interface ClientArgs {
    /**
     * Users of etcd for applications, by name: up to 40 of a-z 0-9 -. Each gets a role with the rights of `access`, and a Secret. Who is taken
     * out loses user, role and Secret; users that somebody made by hand are never touched.
     * Changing it is made in place and restarts nobody.
     * @default none
     */
    clients?: Record<string, EtcdClient>;
}
