/** The checks of settings that are each valid alone, in the order of their messages. */
import { ADOPTION_CHECKS } from "./adoption";
import { BACKUP_CHECKS } from "./backup";
import { CLIENT_CHECKS } from "./clients";
import { CREDENTIAL_CHECKS } from "./credentials";
import type { FeatureCheck } from "./findings";
import { IMAGE_CHECKS } from "./images";
import { MEMBER_CHECKS } from "./members";
import { MONITORING_CHECKS } from "./monitoring";
import { NETWORK_CHECKS } from "./network";
import { POD_CHECKS } from "./pods";
import { RECOVERY_CHECKS } from "./recovery";
import { SECRET_METADATA_CHECKS } from "./secret-metadata";
import { SERVER_CHECKS } from "./server";
import { STORAGE_CHECKS } from "./storage";
import { TLS_CHECKS } from "./tls";

export const CHECKS: FeatureCheck[] = [
    MEMBER_CHECKS,
    IMAGE_CHECKS,
    SERVER_CHECKS,
    POD_CHECKS,
    STORAGE_CHECKS,
    TLS_CHECKS,
    NETWORK_CHECKS,
    CREDENTIAL_CHECKS,
    CLIENT_CHECKS,
    SECRET_METADATA_CHECKS,
    RECOVERY_CHECKS,
    ADOPTION_CHECKS,
    BACKUP_CHECKS,
    MONITORING_CHECKS,
].flat();
