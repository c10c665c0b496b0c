/** Runs the steps of a rollback's safety backup when place.sh asks for them; see scripts/backup/lib/safety.sh. */
import { awaitFact, readFact, recordFact } from "../facts";
import { call } from "../store/client";
import { runStep } from "../store/scripts";
import { workPath } from "../support";

/** Never returns in a restore that needs no safety backup. The process then ends with the pod's other containers. */
export async function serveSafetyBackup(): Promise<void> {
    const directory = workPath("archiver", "safety");
    await awaitFact(() => readFact("safety-step") !== "");
    if (readFact("safety-step") === "check") {
        await check(directory);
        recordFact("safety-checked", "yes");
    }
    await awaitFact(() => readFact("safety-step") === "backup");
    recordFact("safety-backup", await backUp(directory));
}

/** Once the writes are stopped, nothing waits for the store. So whatever can be tested is tested before. */
async function check(directory: string): Promise<void> {
    recordFact("doing", "comparing the members' data");
    await runStep("compare-target", directory, {});
    recordFact("doing", "testing the store");
    await call("step", { step: "check-writer", directory });
    await call("step", { step: "check", directory }).catch((error: Error) => {
        const advice =
            readFact("source") === ""
                ? "unset backup and run pulumi up. etcd-cluster restore then keeps the current data in a local file"
                : `restore backup:${readFact("name")} into a new stack, with recoverStore. See docs/disaster-recovery.md, 'Restore from another store'`;
        error.message = `the store cannot take a safety backup: ${error.message}. If that lasts, ${advice}`;
        throw error;
    });
}

/** Returns the backup's name. */
async function backUp(directory: string): Promise<string> {
    const env = {
        SAFETY_SOURCE: "the member's volume",
        REASON: `before a rollback to ${readFact("confirmation", directory)}`,
    };
    recordFact("doing", "uploading the safety backup");
    await runStep("save", directory, env);
    await call("step", { step: "copy", directory });
    recordFact("doing", "verifying the safety backup");
    await runStep("verify", directory, env);
    await call("step", { step: "publish", directory });
    return readFact("backup", directory);
}
