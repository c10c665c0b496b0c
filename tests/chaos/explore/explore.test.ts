// Sequences of random actions against the shipped scripts: a few fixed seeds, or as many as the command asks for.
import assert from "assert";

import "../../support/shell/environment";
import { explore } from "./explore";
import { Records } from "./records";
import { settingsOf } from "./settings";
import { takeBack } from "./take-back";

const settings = settingsOf(process.env);
const records = new Records(settings);
const say = (line: string) => console.log(`      ${line}`);

/** What lasts as long as there are sequences. */
const all = (title: string, work: typeof explore) =>
    it(title, async function () {
        this.timeout(0);
        const failures = await work(settings, records, say);
        assert.equal(failures.length, 0, failures.join("\n\n"));
    });

if (settings.reverted === undefined) {
    describe(settings.isSample ? "a sample of random sequences" : "random sequences", () => {
        all("lose nothing, make no second cluster, and end well", explore);
    });
} else {
    describe("the judge", () => {
        all("sees each fault whose mending is taken back", takeBack);
    });
}
