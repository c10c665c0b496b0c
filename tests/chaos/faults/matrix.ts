/** All cases, in the order in which they run. Cases that share a cluster are adjacent. */
import type { Case } from "./case";
import { BACKUPS } from "./cases/backups";
import { DUPLICATE_PODS } from "./cases/duplicate-pods";
import { CERTIFICATES } from "./cases/certificates";
import { DESTROY_AND_RECREATE } from "./cases/destroy-and-recreate";
import { DATABASE_FULL } from "./cases/database-full";
import { DISKS } from "./cases/disks";
import { FULL_AND_SLOW } from "./cases/full-and-slow";
import { KUBERNETES } from "./cases/kubernetes";
import { LEAVING } from "./cases/leaving";
import { GENERATIONS } from "./cases/generations";
import { NETWORK } from "./cases/network";
import { PROCESSES } from "./cases/processes";
import { PROGRAM } from "./cases/program";
import { ROLLING } from "./cases/rolling";
import { ROTATION } from "./cases/rotation";
import { SCALING } from "./cases/scaling";
import { SIZE } from "./cases/size";
import { STORAGE_MIGRATION } from "./cases/storage-migration";
import { TLS_MIGRATION } from "./cases/tls-migration";
import { UPGRADES } from "./cases/upgrades";
import { VOLUMES } from "./cases/volumes";

export const MATRIX: Case[] = [
    ...PROCESSES,
    ...NETWORK,
    ...KUBERNETES,
    ...DUPLICATE_PODS,
    ...DISKS,
    ...VOLUMES,
    ...GENERATIONS,
    ...FULL_AND_SLOW,
    ...DATABASE_FULL,
    ...ROLLING,
    ...PROGRAM,
    ...ROTATION,
    ...CERTIFICATES,
    ...LEAVING,
    ...SCALING,
    ...DESTROY_AND_RECREATE,
    ...UPGRADES,
    ...SIZE,
    ...BACKUPS,
    ...STORAGE_MIGRATION,
    ...TLS_MIGRATION,
];
