/**
 * The settings, checks and guards of all features. Validation, defaults and stack configuration read them, and `npm run generate`
 * writes Pulumi.yaml and docs/configuration.md from the settings.
 */
import { ADOPTION_CHECKS } from "../checks/adoption";
import { ADOPTION } from "./adoption";
import { BACKUP_CHECKS } from "../checks/backup";
import { BACKUP } from "./backup";
import { CLIENT_CHECKS } from "../checks/clients";
import { CLIENTS } from "./clients";
import type { FeatureCheck } from "../checks/findings";
import type { Guard } from "../../update/guards/guard";
import type { AnySetting, Key, Settings } from "../values/setting";
import { CREDENTIAL_CHECKS } from "../checks/credentials";
import { PASSWORD_GUARD } from "../../update/guards/password-source";
import { ROTATION_GUARD } from "../../update/guards/password-rotation";
import { CREDENTIALS } from "./credentials";
import { DEFRAGMENTATION } from "./defrag";
import { IMAGE_CHECKS } from "../checks/images";
import { VERSION_GUARD } from "../../update/guards/version";
import { IMAGES } from "./images";
import { MEMBER_CHECKS } from "../checks/members";
import { MEMBERS } from "./members";
import { MONITORING_CHECKS } from "../checks/monitoring";
import { MONITORING } from "./monitoring";
import { NETWORK_CHECKS } from "../checks/network";
import { NETWORK } from "./network";
import { POD_CHECKS } from "../checks/pods";
import { PODS } from "./pods";
import { PREFLIGHT } from "./preflight";
import { RECOVERY_CHECKS } from "../checks/recovery";
import { RECOVERY } from "./recovery";
import { REPLACEMENT_CHECKS } from "../checks/replace";
import { REPLACEMENT } from "./replace";
import { SERVER_CHECKS } from "../checks/server";
import { SERVER } from "./server";
import { JOIN_GUARD } from "../../resources/shared/join-protection";
import { STORAGE_CHECKS } from "../checks/storage";
import { STORAGE_GUARD } from "../../update/guards/storage";
import { STORAGE } from "./storage";
import { TLS_CHECKS } from "../checks/tls";
import { TLS_GUARD } from "../../update/guards/tls";
import { TLS } from "./tls";

/** In the order of args.ts. */
const TABLE = {
    ...MEMBERS,
    ...IMAGES,
    ...SERVER,
    ...PODS,
    ...PREFLIGHT,
    ...STORAGE,
    ...DEFRAGMENTATION,
    ...REPLACEMENT,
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
    Pods: { ...PODS, ...PREFLIGHT },
    Storage: { ...STORAGE, ...DEFRAGMENTATION, ...REPLACEMENT },
    Networking: NETWORK,
    "Credentials and clients": { ...CREDENTIALS, ...CLIENTS },
    TLS,
    "Disaster recovery": RECOVERY,
    Migration: ADOPTION,
    "Backups and monitoring": { ...BACKUP, ...MONITORING },
};

export const CHECKS: FeatureCheck[] = [
    MEMBER_CHECKS,
    IMAGE_CHECKS,
    SERVER_CHECKS,
    POD_CHECKS,
    STORAGE_CHECKS,
    REPLACEMENT_CHECKS,
    TLS_CHECKS,
    NETWORK_CHECKS,
    CREDENTIAL_CHECKS,
    CLIENT_CHECKS,
    RECOVERY_CHECKS,
    ADOPTION_CHECKS,
    BACKUP_CHECKS,
    MONITORING_CHECKS,
].flat();

export const GUARDS: Guard[] = [ROTATION_GUARD, VERSION_GUARD, TLS_GUARD, STORAGE_GUARD, PASSWORD_GUARD, JOIN_GUARD];
