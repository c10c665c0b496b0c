/** `idle`: keeps a temporary pod running, so that `etcd-cluster` can run queries in it where no archiver runs. */
import * as fs from "fs";

import { holdCouriers } from "../store/client";
import { MINUTE, SECOND, Timer, workPath } from "../support";

/** If the command is killed, the pod must end by itself: it may hold a volume that a restore needs on another node. */
const IDLE_LIMIT = 2 * MINUTE;

const heartbeatPath = (): string => workPath("queried");

export function idle(): void {
    const holding = holdCouriers();
    const end = () => void holding.then(() => process.exit(0));
    process.once("SIGTERM", end);
    const limit = new Timer(IDLE_LIMIT);
    fs.writeFileSync(heartbeatPath(), "");
    fs.watchFile(heartbeatPath(), { interval: SECOND }, () => limit.set(IDLE_LIMIT));
    setInterval(() => limit.isDue && end(), SECOND);
}

/** Keeps such a pod running while this query runs. Other pods have no heartbeat file. */
export function keepAwake(): void {
    const beat = () => fs.utimes(heartbeatPath(), new Date(), new Date(), () => {});
    beat();
    setInterval(beat, 5 * SECOND).unref();
}
