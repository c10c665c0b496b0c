// Runs random fault sequences against the shipped scripts: a fixed sample, or as many as the command line requests.
import assert from "node:assert/strict";

import "../../support/shell/environment";
import { explore } from "./explore";
import { settingsOf } from "./settings";
import { checkReverted } from "./check-reverted";

const settings = settingsOf(process.env);
const say = (line: string) => console.log(`      ${line}`);

/** A test without a timeout, because its duration depends on the number of sequences. */
const all = (title: string, work: typeof explore) =>
    it(title, async function () {
        this.timeout(0);
        const failures = await work(settings, say);
        assert.equal(failures.length, 0, failures.join("\n\n"));
    });

if (settings.reverted === undefined) {
    describe(settings.isSample ? "a sample of random sequences" : "random sequences", () => {
        all("lose no writes, never split the cluster, and end healthy", explore);
    });
} else {
    describe("the checker", () => {
        all("detects each known bug when its fix is reverted", checkReverted);
    });
}
