/** Converts etcd's permissions to the grants of the setting `clients`, and describes their keys. */
import type { Grant } from "../../../components/etcd-cluster/for-cli";
import { prefixRangeEnd } from "../../../etcd-client/ranges";
import type { Permission } from "../../../etcd-client/users";
import { shown } from "../../backups/key-text";

/** Each character stands for one byte, so that the keys compare as in etcd. */
export const toGrant = ({ rights, key, rangeEnd }: Permission): Grant => ({
    rights,
    key: key.toString("latin1"),
    end: rangeEnd.toString("latin1") || undefined,
});

/** The longest key that the config accepts, so that two of its keys never look alike. */
const MAX_SHOWN = 512;

const keyText = (key: string): string => shown(btoa(key), MAX_SHOWN);

export function describeKeys({ key, end }: Grant): string {
    if (end === undefined) {
        return `key ${keyText(key)}`;
    }
    if (end === "\0") {
        return key === "\0" ? "all keys" : `keys from ${keyText(key)}`;
    }
    return prefixRangeEnd(Buffer.from(key, "latin1")).toString("latin1") === end
        ? `prefix ${keyText(key)}`
        : `keys from ${keyText(key)} to before ${keyText(end)}`;
}
