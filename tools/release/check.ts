/** The rules for a release's tag. */

const TAG = /^v\d+\.\d+\.\d+$/;
const RELEASE_HEADING = /^## (\S+) \((\d{4}-\d\d-\d\d)\)$/;

/** Returns every reason not to release `tag`. `version` is that of package.json, and `changelog` is the text of CHANGELOG.md. */
export function releaseProblems(tag: string, version: string, changelog: string): string[] {
    return [tagProblem(tag, version), changelogProblem(changelog, version)].filter((each) => each !== undefined);
}

function tagProblem(tag: string, version: string): string | undefined {
    if (!TAG.test(tag)) {
        return `The tag is "${tag}". Use the form vX.Y.Z, which pulumi package add needs.`;
    }
    if (tag !== `v${version}`) {
        return `The tag is ${tag}, but package.json has version ${version}. Change one of them.`;
    }
    return undefined;
}

/** The release's section must be the first, because a section above it would list changes that the tag has too. */
function changelogProblem(changelog: string, version: string): string | undefined {
    const [, newestSection = ""] = changelog.split(/^(?=## )/m);
    const [heading = "", ...lines] = newestSection.split("\n").map((line) => line.trim());
    const [, headingVersion, date = ""] = RELEASE_HEADING.exec(heading) ?? [];
    if (headingVersion !== version || !isDate(date)) {
        return `The first section of CHANGELOG.md is "${heading}". Name it "## ${version} (YYYY-MM-DD)", with the release's date.`;
    }
    if (lines.every((line) => line === "")) {
        return `The section "${heading}" of CHANGELOG.md is empty. List the changes there.`;
    }
    return undefined;
}

/** `Date` turns February 30 into a day in March, so the text must survive a round trip. */
function isDate(text: string): boolean {
    return new Date(text).toJSON() === `${text}T00:00:00.000Z`;
}
