// Root password, cluster token and JWT key.
import type * as pulumi from "@pulumi/pulumi";

export interface CredentialArgs {
    /**
     * Password of etcd's user root: 8 to 72 printable ASCII characters. Treated as a secret.
     * Changing it is refused without `previousRootPassword`; with it, members replace the one that etcd has, and none restarts.
     * @default generated, 32 characters
     */
    rootPassword?: pulumi.Input<string>;
    /**
     * The password that etcd has now (the output `rootPassword`), to rotate it: `rootPassword` is then the new one, or generated
     * anew when that is taken out, and has no space. Needed until `pulumi up` has succeeded. Treated as a secret.
     * Changing it alone restarts nobody.
     * @default none
     */
    previousRootPassword?: pulumi.Input<string>;
    /**
     * An existing Secret that has the password of etcd's user root under the key `password`, instead of `rootPassword`: 8 to 72 printable
     * ASCII characters. It is yours: nothing of it is read into the stack, so the output `rootPassword` is undefined. To rotate the
     * password, write the new one, without a space, into `password` and the one before into `previous`; members follow within a minute or
     * two, without `pulumi up`.
     * Changing it is refused.
     * @default none: a Secret of the cluster's own
     */
    rootPasswordSecret?: pulumi.Input<string>;
    /**
     * Identity of the cluster: data on a volume that carries another identity is refused. Set it, together with
     * `rootPassword`, to bring kept volumes back under a new stack. 1 to 64 of A-Z a-z 0-9 . _ -
     * Changing it is refused.
     * @default generated
     */
    initialClusterToken?: pulumi.Input<string>;
    /**
     * Number of the key that signs login tokens, 0 to 999999. Another number makes another key; raise it to rotate. Half way through,
     * a token of a member with one key is refused by those with the other, and clients log in again.
     * Changing it restarts one member at a time; the key before is deleted when all have the new one.
     * @default 0
     */
    jwtKeyGeneration?: number;
}
