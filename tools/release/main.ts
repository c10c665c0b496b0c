/** `npx tsx tools/release/main.ts TAG`: exits with 1 unless the checkout can be released under that tag. */
import * as fs from "fs";
import * as path from "path";

import { packageVersion } from "../../cli/support/version";
import { CHECKOUT } from "../support/paths";
import { releaseProblems } from "./check";

const tag = process.argv[2] ?? "";
const changelog = fs.readFileSync(path.join(CHECKOUT, "CHANGELOG.md"), "utf8");
const problems = releaseProblems(tag, packageVersion(), changelog);

if (problems.length > 0) {
    console.error([...problems, "See CONTRIBUTING.md, 'Release'."].join("\n"));
    process.exitCode = 1;
} else {
    console.log(`${tag} matches package.json and CHANGELOG.md.`);
}
