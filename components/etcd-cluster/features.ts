/**
 * The settings, checks and guards of all features. Validation, defaults and stack configuration read them, and `npm run generate`
 * writes Pulumi.yaml and docs/configuration.md from the settings.
 */
import { ADOPTION_CHECKS } from "./adoption/checks";
import { ADOPTION } from "./adoption/settings";
import { BACKUP_CHECKS } from "./backup/checks";
import { BACKUP } from "./backup/settings";
import { CLIENT_CHECKS } from "./clients/checks";
import { CLIENTS } from "./clients/settings";
import type { FeatureCheck } from "./config/findings";
import type { Guard } from "./config/guard";
import type { AnySetting, Key, Settings } from "./config/setting";
import { CREDENTIAL_CHECKS } from "./credentials/checks";
import { PASSWORD_GUARD } from "./credentials/guards";
import { ROTATION_GUARD } from "./credentials/password-rotation";
import { CREDENTIALS } from "./credentials/settings";
import { DEFRAGMENTATION } from "./defrag/settings";
import { IMAGE_CHECKS } from "./images/checks";
import { VERSION_GUARD } from "./images/guards";
import { IMAGES } from "./images/settings";
import { MEMBER_CHECKS } from "./members/checks";
import { MEMBERS } from "./members/settings";
import { MONITORING_CHECKS } from "./monitoring/checks";
import { MONITORING } from "./monitoring/settings";
import { NETWORK_CHECKS } from "./network/checks";
import { NETWORK } from "./network/settings";
import { POD_CHECKS } from "./pods/checks";
import { PODS } from "./pods/settings";
import { PREFLIGHT } from "./preflight/settings";
import { RECOVERY_CHECKS } from "./recovery/checks";
import { RECOVERY } from "./recovery/settings";
import { REPLACEMENT_CHECKS } from "./replace/checks";
import { REPLACEMENT } from "./replace/settings";
import { SERVER_CHECKS } from "./server/checks";
import { SERVER } from "./server/settings";
import { JOIN_GUARD } from "./shared/join-protection";
import { STORAGE_CHECKS } from "./storage/checks";
import { STORAGE_GUARD } from "./storage/guards";
import { STORAGE } from "./storage/settings";
import { TLS_CHECKS } from "./tls/checks";
import { TLS_GUARD } from "./tls/guards";
import { TLS } from "./tls/settings";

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
