/** The declarations of all settings. `npm run generate` derives the argument types, the schema, Pulumi.yaml and the reference. */
import type { AnySetting, Key, Settings } from "../values/setting";
import { ADOPTION } from "./adoption";
import { BACKUP } from "./backup";
import { CLIENTS } from "./clients";
import { CREDENTIALS } from "./credentials";
import { IMAGES } from "./images";
import { MEMBERS } from "./members";
import { MONITORING } from "./monitoring";
import { NETWORK } from "./network";
import { PODS } from "./pods";
import { RECOVERY } from "./recovery";
import { SERVER } from "./server";
import { STORAGE } from "./storage";
import { TLS } from "./tls";

const TABLE = {
    ...MEMBERS,
    ...IMAGES,
    ...SERVER,
    ...PODS,
    ...STORAGE,
    ...NETWORK,
    ...CREDENTIALS,
    ...CLIENTS,
    ...TLS,
    ...RECOVERY,
    ...ADOPTION,
    ...BACKUP,
    ...MONITORING,
} satisfies Settings;

/** The table's exact type, from which the types of the options are derived. */
export type SettingsTable = typeof TABLE;

export const SETTINGS: Settings = TABLE;

/** The table as a list, for code that treats all settings alike. */
export const EACH_SETTING = Object.entries(TABLE) as [Key, AnySetting][];

export const KEYS = EACH_SETTING.map(([key]) => key);

/** The same settings under their headings in docs/configuration.md. */
export const TOPICS: Record<string, Partial<Settings>> = {
    Members: MEMBERS,
    "Version and images": IMAGES,
    "etcd server": SERVER,
    Pods: PODS,
    Storage: STORAGE,
    Networking: NETWORK,
    "Credentials and clients": { ...CREDENTIALS, ...CLIENTS },
    TLS,
    "Disaster recovery": RECOVERY,
    Migration: ADOPTION,
    "Backups and monitoring": { ...BACKUP, ...MONITORING },
};
