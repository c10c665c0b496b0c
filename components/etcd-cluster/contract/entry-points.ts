/** All that the command may run in a member's pod, apart from etcdctl. Each name is a script in scripts/member/for-cli/. */

/** The arguments of each entry point. */
export interface EntryPoints {
    /** Prints a `PodReport`. */
    report: [];
    /** Prints the `EtcdReport` of a member of the cluster that this one has joined. */
    "old-member": [clientUrl: string];
    /** Prints the output of `etcdctl member list` and `etcdctl alarm list`. */
    membership: [];
    upload: UploadStep;
    credentials: CredentialsStep;
    /** `send` prints the data that the rollback with this nonce has replaced, as a snapshot. */
    "safety-copy": [step: "send" | "delete", nonce: string];
}

type UploadStep =
    /** Writes standard input to the volume. */
    | ["receive"]
    /** Gives the received file its name and prints its path, if it has this hash. Otherwise deletes it, and fails. */
    | ["accept", name: UploadName, sha256: string]
    | ["delete", name: UploadName]
    /** Succeeds if the volume is readable, and has neither this file, which the pod may restore by itself, nor any data. */
    | ["is-absent", name: UploadName];

type CredentialsStep =
    /** Prints the port on which etcd serves its own pod without TLS, and on the next line root's password. */
    | ["local-login"]
    /** Prints why root cannot be given the password in the Secret, or nothing. */
    | ["password-problem"]
    /** Succeeds if the Secret has the password on standard input, and etcd accepts it. */
    | ["has-password"]
    /** Restarts etcd, and gives root the password in the Secret. */
    | ["reset-password"]
    /** Prints the CAs that the member trusts. */
    | ["trusted-cas"];

/** The name of a user's snapshot file on the volume. The names are fixed, so that no upload can replace a member's own file. */
export const UPLOADED = "snapshot.db";
/** The name of the snapshot of `migrate from`. The members get it as MIGRATION_SNAPSHOT, and wait for that file. */
export const COPY_NAME = "migrate-from.db";
export type UploadName = typeof UPLOADED | typeof COPY_NAME;

/** An entry point's name, and then its arguments. */
export type Call = { [Name in keyof EntryPoints]: [Name, ...EntryPoints[Name]] }[keyof EntryPoints];

/** The image has no shell of its own. */
export const SHELL = "/toolbox/sh";
/** Takes the arguments of etcdctl, and logs in as root. Users run it too, and so do the commands that work with any version. */
export const ETCDCTL = "/scripts/etcdctl.sh";

/** The shell's arguments for a call. */
export const scriptOf = ([name, ...args]: Call): string[] => [`/scripts/member/for-cli/${name}.sh`, ...args];
