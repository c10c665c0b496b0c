// A program that runs one step of a restore, in place of backup-restore/main.ts. step-files.ts describes its input and its result.
import * as fs from "fs";

import { createPlan } from "../../../backup-restore/restore/approval";
import { describeFile } from "../../../backup-restore/restore/file";
import { checkLogins } from "../../../backup-restore/restore/live";
import { prepareData } from "../../../backup-restore/restore/prepare";
import { parseRequest } from "../../../backup-restore/restore/request";
import { backUpSafetyCopy, prepareSafetyBackup } from "../../../backup-restore/restore/safety";
import { fetchFromStore, snapshotPath } from "../../../backup-restore/restore/source";
import { errorMessage, workPath, type Failure } from "../../../backup-restore/support";
import type { StepInput } from "./step-files";

const input: StepInput = JSON.parse(fs.readFileSync(workPath("step.json"), "utf8"));
const situation = { clusterId: "none", previousIds: [], hadHighRevisions: false, ...input.situation };
const request = parseRequest(input.request ?? "0 nonce backup-nonce.db");

const STEPS = {
    async fetch() {
        const source = await fetchFromStore(input.argument!, situation, async () => {});
        await source.checkHash();
        return source;
    },
    prepare: async () => prepareData(request, situation, await describeFile(fs.statSync(snapshotPath()).size)),
    checkLogins: () => checkLogins(input.argument!),
    prepareSafety() {
        const source = { name: "source", description: "", checkHash: async () => {} };
        const users = { from: "source" as const, coming: [], leftOut: [] };
        return prepareSafetyBackup(request, createPlan(situation, source, { keys: 0, bytes: 0, users }));
    },
    backUpSafety: () => backUpSafetyCopy(workPath("archiver", "safety"), input.argument!),
};

void STEPS[input.step]()
    .then(
        (result) => ({ result }),
        (error: Failure) => ({ failure: `${error.code}: ${errorMessage(error)}` }),
    )
    .then((outcome) => {
        fs.writeFileSync(workPath("outcome.json"), JSON.stringify(outcome));
        process.exit(0);
    });
