// Executes docs/tutorial.md as printed, and compares what the commands print with the output that the page shows.
import assert from "node:assert/strict";
import * as fs from "fs";
import * as path from "path";

import { CHECKOUT } from "../../../tools/support/paths";
import { createCache, npm } from "../../support/commands";

const PAGE = fs.readFileSync(path.join(CHECKOUT, "docs/tutorial.md"), "utf8");
const BLOCKS = [...PAGE.matchAll(/^```sh\n(.*?)\n```\n(?:\n```text\n(.*?)\n```)?/gms)].map(([, commands, shown]) => ({
    commands: commands!.split("\n"),
    shown: shown?.split("\n") ?? [],
}));
const NEXT = "--- next block ---";

/** A line without what differs from run to run: IDs, numbers with their units, roles and the widths of columns. */
const shapeOf = (line: string): string =>
    line
        .replace(/[0-9a-f]*\d[0-9a-f]*(\.\d+)?( ?[kM]B| s\b| min\b)?/g, "0")
        .replace(/leader|follower/, "role")
        .replace(/\s+/g, " ")
        .trim();

describe("the tutorial", () => {
    before(createCache);

    after(() => npm("down"));

    it("works as printed, and shows what it prints", async () => {
        const inShell = BLOCKS.slice(1, -1);
        assert.deepEqual(
            [BLOCKS[0]!.commands, BLOCKS.at(-1)!.commands],
            [["npm run up", "npm run shell"], ["npm run down"]],
        );
        await npm("up");
        const lines = inShell.flatMap(({ commands, shown }) => {
            const isMeantToFail = shown.some((line) => line.startsWith("Error:"));
            return [`echo '${NEXT}'`, ...commands.map((each) => `${each} ${isMeantToFail ? "&&" : "||"} exit 0`)];
        });
        const outputs = (await npm("shell", ["exec 2>&1 </dev/null", ...lines].join("\n"))).split(NEXT).slice(1);
        assert.equal(outputs.length, inShell.length, `it ended early:\n${outputs.at(-1)}`);
        for (const [index, { shown }] of inShell.entries()) {
            const printed = outputs[index]!.split("\n").map(shapeOf);
            const missing = shown.filter((line) => line !== "..." && !printed.includes(shapeOf(line)));
            assert.deepEqual(missing, [], outputs[index]);
        }
        assert.deepEqual(
            fs.readdirSync(CHECKOUT).filter((file) => file.endsWith(".jsonl")),
            [],
        );
    });
});
