/** `courier`: the container that has the store's credentials. */
import { exitWhenEnded } from "../facts";
import { serveStore } from "../store/server";

export function courier(): void {
    // The archiver uploads its last segment after SIGTERM, and then asks for `stop`.
    process.on("SIGTERM", () => {});
    serveStore(process.env.STORE === "source" ? "source" : "own");
    exitWhenEnded();
}
