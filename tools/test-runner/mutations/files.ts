/** The scripts to mutate, and the tests that must detect the mutants. */
import * as fs from "fs";
import * as path from "path";

import { scriptNames, SHIPPED } from "../../support/scripts";
import { CHECKOUT } from "../../support/paths";
import { testsOf } from "../mocha";

/** The relative path and text of each script. */
export const scripts = () =>
    scriptNames(SHIPPED).map((name) => ({ name, text: fs.readFileSync(path.join(SHIPPED, name), "utf8") }));

/** These tests only read the scripts, and would fail on changed bytes rather than on changed behaviour. */
const TEXT_ONLY = ["static.test.ts", "state-tables.test.ts"];

/** The tests of the functions tier that run the scripts, by their paths in the checkout. */
export const testFiles = () =>
    testsOf("functions")
        .filter((file) => !TEXT_ONLY.includes(path.basename(file)))
        .map((file) => path.relative(CHECKOUT, file));
