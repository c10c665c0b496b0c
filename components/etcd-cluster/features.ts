/**
 * One table of every argument of EtcdCluster, in the order of args/. Validation, defaults, change guards and stack configuration
 * read it, and `npm run generate` writes Pulumi.yaml and docs/configuration.md from it.
 */
import { BACKUP } from "./backup/settings";
import { CLIENTS } from "./clients/settings";
import { CREDENTIALS } from "./credentials/settings";
import { ETCD } from "./server/settings";
import { IMAGES } from "./images/settings";
import { MEMBERS } from "./members/settings";
import { MONITORING } from "./monitoring/settings";
import { NETWORK } from "./network/settings";
import { PODS } from "./pods/settings";
import { RECOVERY } from "./recovery/settings";
import type { AnySetting, Key, Settings } from "./config/setting";
import { STORAGE } from "./storage/settings";
import { MIGRATION } from "./adoption/settings";
import { TLS } from "./tls/settings";

const TABLE = {
    ...MEMBERS,
    ...IMAGES,
    ...ETCD,
    ...PODS,
    ...STORAGE,
    ...NETWORK,
    ...CREDENTIALS,
    ...CLIENTS,
    ...TLS,
    ...RECOVERY,
    ...MIGRATION,
    ...BACKUP,
    ...MONITORING,
} satisfies Settings;

/** The table's exact type, from which `EtcdOptions` is derived. */
export type SettingsTable = typeof TABLE;

export const SETTINGS: Settings = TABLE;

/** The table as a list, for code that treats all settings alike. */
export const EACH_SETTING = Object.entries(TABLE) as [Key, AnySetting][];

export const KEYS = EACH_SETTING.map(([key]) => key);

/** The same settings under their headings in docs/configuration.md. */
export const TOPICS: Record<string, Partial<Settings>> = {
    Members: MEMBERS,
    "Version and images": IMAGES,
    "etcd server": ETCD,
    Pods: PODS,
    Storage: STORAGE,
    Networking: NETWORK,
    "Credentials and clients": { ...CREDENTIALS, ...CLIENTS },
    TLS,
    "Disaster recovery": RECOVERY,
    Migration: MIGRATION,
    "Backups and monitoring": { ...BACKUP, ...MONITORING },
};
