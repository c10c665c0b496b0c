// A watch through the JSON gateway that stays open until etcd ends it.
import { request } from "undici";

import { base64 } from "./client";

export class OpenWatch {
    isOpen = true;
    private received = "";

    /** Returns once etcd has accepted the watch. */
    static async on(url: string, key: string, token?: string): Promise<OpenWatch> {
        const { body } = await request(`${url}/v3/watch`, {
            method: "POST",
            headers: token ? { authorization: token } : {},
            body: JSON.stringify({ create_request: { key: base64(key) } }),
            bodyTimeout: 0,
        });
        const watch = new OpenWatch();
        await new Promise<void>((resolve) => {
            body.on("data", (chunk: Buffer) => {
                watch.received += chunk.toString();
                resolve();
            });
            // A broken connection ends the watch like any other close.
            body.on("error", () => {});
            body.on("close", () => {
                watch.isOpen = false;
                resolve();
            });
        });
        if (!watch.received.includes('"created":true') || watch.received.includes('"canceled":true')) {
            body.destroy();
            throw new Error(`the watch was refused: ${watch.received}`);
        }
        return watch;
    }

    hasSeen(value: string): boolean {
        return this.received.includes(`"value":"${base64(value)}"`);
    }
}

/** For each watch, whether it is open. */
export const areOpen = (watches: OpenWatch[]): boolean[] => watches.map(({ isOpen }) => isOpen);
