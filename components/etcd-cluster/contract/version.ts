/**
 * The version of everything in this directory. The command works only with pods of its own version, so raise it when either side
 * could misread the other. A new field that the other side may ignore needs no new version.
 */
export const CONTRACT_VERSION = 2;

/** The annotation with which every pod publishes its version. Without it, the version is 0. */
export const CONTRACT = "etcd-cluster/contract";
