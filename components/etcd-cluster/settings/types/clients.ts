import type * as pulumi from "@pulumi/pulumi";

/** How an application logs in. */
export const EtcdClientLogin = {
    /** With a user name and password. */
    Password: "password",
    /** With a client certificate issued for its name. Requires `tlsClientAuth`. */
    Certificate: "certificate",
    /**
     * With a user name and password, through etcd's JSON gateway, as Patroni and APISIX do. Its certificate has no common name,
     * because the gateway refuses one.
     */
    Gateway: "gateway",
} as const;
export type EtcdClientLogin = (typeof EtcdClientLogin)[keyof typeof EtcdClientLogin];

/** A permission on keys. */
export const EtcdRights = { Read: "read", Write: "write", ReadWrite: "readwrite" } as const;
export type EtcdRights = (typeof EtcdRights)[keyof typeof EtcdRights];

/** A permission on the keys that `prefix` or `key` selects. */
export interface EtcdClientAccess {
    /** All keys with this prefix. An empty prefix means all keys. */
    prefix?: pulumi.Input<string>;
    /** A single key, or the start of a range with `rangeEnd`. */
    key?: pulumi.Input<string>;
    /** The exclusive end of the range. */
    rangeEnd?: pulumi.Input<string>;
    /** Defaults to `readwrite`. */
    rights?: pulumi.Input<EtcdRights>;
}

/** An application with its own etcd user. The Secret `<name>-client-<client>` holds its credentials and the endpoints. */
export interface EtcdClient {
    /** The keys that it may read or write. */
    access?: pulumi.Input<pulumi.Input<EtcdClientAccess>[]>;
    /** Grants full access, including user and member management. Defaults to `false`. */
    admin?: pulumi.Input<boolean>;
    /**
     * How the application logs in. Defaults to `password`.
     * It cannot be an Output, because it decides whether a password is generated.
     */
    login?: EtcdClientLogin;
    /** An existing namespace for its Secret. Defaults to the cluster's namespace. */
    namespace?: pulumi.Input<string>;
    /** Additional labels of its Secret, and of the Secret with its certificate from cert-manager. */
    labels?: pulumi.Input<Record<string, pulumi.Input<string>>>;
    /** Annotations of its Secret, and of the Secret with its certificate from cert-manager. */
    annotations?: pulumi.Input<Record<string, pulumi.Input<string>>>;
    /**
     * One or two login generations. Both work, and the Secret holds the first. To rotate, apply `[2, 1]` and then `[2]`. Defaults
     * to `[1]`.
     * It cannot be an Output, because it decides which users are generated.
     */
    generations?: number[];
}

/** Where an application finds its login. The password and the certificates are only in the Secret. */
export interface EtcdClientOutputs {
    /** Name of the Secret with the application's credentials. */
    secretName: pulumi.Output<string>;
    /** Namespace of that Secret. */
    namespace: pulumi.Output<string>;
    /** The etcd user that the Secret holds. A rotation of the login changes it. */
    username: pulumi.Output<string>;
}
