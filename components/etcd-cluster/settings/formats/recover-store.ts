/** Validation for the fields of `recoverStore`, which are a part of those of `backup`. */
import type { EtcdClusterArgs } from "../types";
import type { EtcdRecoverStore } from "../types/backup";
import { isText } from "../values/checks";
import type { Fields } from "../values/fields";
import { fieldsOf } from "../values/respell";
import { objectSetting } from "../values/setting";
import { FIELDS as BACKUP, hasIdentity, storeProblems, STORES } from "./backup";

const FIELDS: Fields<EtcdRecoverStore> = {
    name: {
        check: isText(/^[a-z]([-a-z0-9]*[a-z0-9])?$/, 63),
        allowed: "the name of a cluster, which is a top directory of the store",
    },
    volume: BACKUP.volume,
    s3: BACKUP.s3,
    azure: BACKUP.azure,
    gcs: BACKUP.gcs,
    serviceAccountName: BACKUP.serviceAccountName,
    proxy: BACKUP.proxy,
    encryptionKeySecret: BACKUP.encryptionKeySecret,
};

export const RECOVER_STORE_SETTING = objectSetting(
    "recoverStore",
    "an object with one of volume, s3, azure or gcs",
    fieldsOf(FIELDS),
    (value) => storeProblems("recoverStore", value, FIELDS),
);

/** What decides which objects a restore from that store needs. */
export const recoverStoreLayout = ({ recoverStore }: EtcdClusterArgs) =>
    recoverStore && {
        store: STORES.find((store) => recoverStore[store] !== undefined),
        hasIdentity: hasIdentity(recoverStore),
        hasOwnAccount: recoverStore.serviceAccountName !== undefined,
    };
