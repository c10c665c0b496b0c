/** `check`: tests the store for `pulumi up`. It reports with events, and not in the backup results, because no backup has failed. */
import { readEtcdVersion } from "../etcd/temporary";
import { emitJobEvent } from "../kubernetes";
import { checkStore } from "../store/check";
import { prepareNewVolume } from "../store/new-volume";
import { remoteName, runRclone } from "../store/rclone";
import { blaming, errorMessage, Failure, log, variable, workPath } from "../support";
import { runContainer } from "./container";

const HINT =
    "Run pulumi up again after the fix, or set backup.check to off. See docs/backups.md, 'When the check of the store fails'";

export const check = (): Promise<void> =>
    runContainer("check", async (signal) => {
        try {
            checkEtcdRuns();
            if (await prepareNewVolume()) {
                await checkUnlessFullOfBackups(signal);
            }
        } catch (error) {
            const message = `the members are not affected, but the new backup settings do not work: ${errorMessage(error)}. ${HINT}`;
            log(message);
            await emitJobEvent({ type: "Warning", reason: "Failed", message });
            blaming("store")(error);
        }
    });

/** A backup is verified by the members' etcd, which is copied into the Node.js image. */
function checkEtcdRuns(): void {
    try {
        readEtcdVersion();
    } catch (error) {
        const advice = "If it is dynamically linked, set backup.nodeImage to an image that has its libraries";
        throw new Failure(
            "image",
            `the members' etcd does not run in backup.nodeImage (${errorMessage(error)}). ${advice}`,
        );
    }
}

/** A full store passes if it holds backups of this cluster's name, because the new retention settings may free the space. */
async function checkUnlessFullOfBackups(signal: AbortSignal): Promise<void> {
    const store = variable("DESTINATION");
    try {
        await checkStore(workPath(), signal);
        log(`${store} can hold backups`);
    } catch (error) {
        if (!(error instanceof Failure && error.code === "full" && (await detectBackups()))) {
            throw error;
        }
        const message = `${store} is full. The next backup frees it, if backup.keep allows that. See docs/backups.md, 'The store is full'`;
        await emitJobEvent({ type: "Warning", reason: "Unprotected", message });
    }
}

const detectBackups = (): Promise<boolean> =>
    runRclone("list the store", ["lsf", "--recursive", "--files-only", "--include=/*/*.json", remoteName("")]).then(
        (names) => names.length > 0,
        () => false,
    );
