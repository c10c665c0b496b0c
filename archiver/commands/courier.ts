/** `courier`: the container that has the store's credentials. */
import { exitWithRestore } from "../facts";
import { serveStore } from "../store/server";

export function courier(): void {
    // The archiver uploads its last segment after SIGTERM, and then asks for `stop`.
    process.on("SIGTERM", () => {});
    serveStore();
    if (process.env.BACKUP_SELECTOR) {
        exitWithRestore();
    }
}
