// The release workflow refuses a tag that disagrees with package.json or the changelog.
import assert from "node:assert/strict";
import * as fs from "fs";
import * as path from "path";

import { parse } from "yaml";

import { packageVersion } from "../../../cli/support/version";
import { releaseProblems } from "../../../tools/release/check";
import { CHECKOUT } from "../../../tools/support/paths";
import { collect } from "../../../tools/support/run";

interface Workflow {
    jobs: { build: { steps: { name?: string; run?: string }[] } };
}

const read = (file: string): string => fs.readFileSync(path.join(CHECKOUT, file), "utf8");
const changelog = (newest: string): string => `# Changelog\n\n${newest}\n\n## 1.2.2 (2027-01-03)\n\n* An old change.\n`;

const SECTION = "## 1.2.3 (2027-02-28)\n\n* A change.";

describe("the check of a release", () => {
    it("accepts a tag that matches package.json and the changelog", () => {
        assert.deepEqual(releaseProblems("v1.2.3", "1.2.3", changelog(SECTION)), []);
    });

    const REFUSED: [string, string, string, RegExp][] = [
        ["a tag without v", "1.2.3", SECTION, /"1\.2\.3"\. Use the form vX\.Y\.Z/],
        ["a tag of a prerelease", "v1.2.3-rc.1", SECTION, /Use the form vX\.Y\.Z/],
        ["a tag of another version", "v1.2.30", SECTION, /v1\.2\.30, but package\.json has version 1\.2\.3\./],
        ["a changelog without the version", "v1.2.3", "", /is "## 1\.2\.2 .* Name it "## 1\.2\.3 \(YYYY-MM-DD\)"/],
        ["unreleased changes", "v1.2.3", `## Unreleased\n\n* More.\n\n${SECTION}`, /is "## Unreleased"/],
        ["a heading without a date", "v1.2.3", "## 1.2.3\n\n* A change.", /YYYY-MM-DD/],
        ["a day that does not exist", "v1.2.3", SECTION.replace("02-28", "02-30"), /YYYY-MM-DD/],
        ["a month that does not exist", "v1.2.3", SECTION.replace("02-28", "28-02"), /YYYY-MM-DD/],
        ["an empty section", "v1.2.3", "## 1.2.3 (2027-02-28)", /is empty/],
    ];
    for (const [name, tag, section, expected] of REFUSED) {
        it(`refuses ${name}`, () => {
            const problems = releaseProblems(tag, "1.2.3", changelog(section));
            assert.equal(problems.length, 1);
            assert.match(problems[0]!, expected);
        });
    }

    it("reports all problems at once", () => {
        assert.equal(releaseProblems("v2.0.0", "1.2.3", changelog("## Unreleased")).length, 2);
    });

    it("accepts this checkout without its unreleased changes", () => {
        const released = read("CHANGELOG.md").replace(/^## Unreleased\n.*?(?=^## )/ms, "");
        assert.deepEqual(releaseProblems(`v${packageVersion()}`, packageVersion(), released), []);
    });

    it("fails the workflow's step for a wrong tag", async () => {
        const { jobs } = parse(read(".github/workflows/release.yml")) as Workflow;
        const step = jobs.build.steps.find(({ name }) => name === "Check the tag")!;
        const env = { ...process.env, GITHUB_REF_NAME: "v0.0.1" };
        const { status, stderr } = await collect(["sh", "-c", step.run!], { cwd: CHECKOUT, env });
        assert.equal(status, 1);
        assert.match(stderr, /The tag is v0\.0\.1, but package\.json has version/);
    });
});
