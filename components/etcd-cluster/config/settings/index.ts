/**
 * One table of every argument of EtcdCluster, in the order of args/. Validation, defaults, change guards and stack configuration
 * read it, and `npm run generate` writes Pulumi.yaml and docs/configuration.md from it.
 */
import { BACKUP } from "./backup";
import { CLIENTS } from "./clients";
import { CREDENTIALS } from "./credentials";
import { ETCD } from "./etcd";
import { IMAGES } from "./images";
import { MEMBERS } from "./members";
import { MONITORING } from "./monitoring";
import { NETWORK } from "./network";
import { PODS } from "./pods";
import { RECOVERY } from "./recovery";
import type { AnySetting, Key, Settings } from "./setting";
import { STORAGE } from "./storage";
import { MIGRATION } from "./migration";
import { TLS } from "./tls";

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
