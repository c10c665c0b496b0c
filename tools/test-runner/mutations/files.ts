/** The scripts that are broken, and the tests that are to notice it. */
import * as fs from "fs";
import * as path from "path";

import { scriptNames, SHIPPED } from "../../../tests/support/shell/directory";
import { hashOfFiles } from "../../support/hash";
import { CHECKOUT } from "../../support/paths";
import { functionTests } from "../mocha";

/** Each script's path below their folder, and its text. */
export const scripts = () =>
    scriptNames(SHIPPED).map((name) => ({ name, text: fs.readFileSync(path.join(SHIPPED, name), "utf8") }));

/** One number for all of them. */
export const hashOfScripts = () => hashOfFiles(SHIPPED, scriptNames(SHIPPED)).slice(0, 16);

/** Those of the functions tier, by their paths in the checkout. One only reads the scripts, and would object to every changed byte. */
export const testFiles = () =>
    functionTests()
        .filter((file) => path.basename(file) !== "static.test.ts")
        .map((file) => path.relative(CHECKOUT, file));

/** One number for the content of files of the checkout. */
export const hashOf = (...files: string[]) => hashOfFiles(CHECKOUT, files).slice(0, 16);
