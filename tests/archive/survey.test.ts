// The survey of the store before a new stack's first start, with a stub of kubectl that prints the patch of the Job.
import assert from "node:assert/strict";
import * as fs from "fs";
import * as path from "path";

import { Pod, Site } from "../support/archive/archiver";

/** Runs the survey's container in another namespace, and returns its finding. */
async function survey(site: Site, env: NodeJS.ProcessEnv = {}): Promise<string> {
    const { bin, directory } = site.members;
    const stubs = fs.mkdtempSync(path.join(directory, "stubs-"));
    fs.writeFileSync(`${stubs}/kubectl`, `#!${bin}/sh\nprintf '%s\\n' "$@" >${stubs}/arguments\n`, { mode: 0o755 });
    const own = { PATH: `${stubs}:${bin}`, SECRETS_DIR: site.storeSecrets, JOB_NAME: "job", POD_NAMESPACE: "new" };
    const { status, stderr } = await new Pod(site, { ...site.store.env, ...own, ...env }).run(["survey"]);
    assert.equal(status, 0, stderr);
    const args = fs.readFileSync(`${stubs}/arguments`, "utf8").trim().split("\n");
    const { metadata, spec } = JSON.parse(args.at(-1)!);
    assert.deepEqual([args.slice(0, 4), spec], [["--namespace=new", "patch", "job", "job"], { suspend: true }]);
    return metadata.annotations["etcd-cluster/finding"];
}

function addFile(file: string): void {
    fs.mkdirSync(path.dirname(file), { recursive: true });
    fs.writeFileSync(file, "content");
}

describe("the survey of the store", () => {
    it("finds the newest point of this name from any namespace, with the settings that fit", () =>
        Site.with({}, async (site) => {
            addFile(site.fileOf("check/left-by-the-check"));
            assert.equal(await survey(site), "empty");

            const archiver = site.archiver({ STACK: "project/old" });
            await archiver.caughtUp();
            await site.members.put("after", "the base");
            await archiver.caughtUp();
            await archiver.terminate();
            const finding = await survey(site);
            assert.match(
                finding,
                new RegExp(`^found: The newest point is archive:\\S+, revision ${await site.members.revision()} `),
            );
            assert.match(finding, /namespace test, stack project\/old\).* version 3\.7\.\d+, storageSize 1Gi$/);
            assert.equal(await survey(site, { SET_NAME: "another" }), "empty");
        }));

    it("never takes a store for empty that it cannot read, or from which nothing can be restored", () =>
        Site.with({}, async (site) => {
            assert.match(await survey(site, { DESTINATION: "store:mistyped" }), /^unreadable: .*404/);
            addFile(site.fileOf("a1/20270101T000000Z-7-0b2c0000-0000-4000-8000-000000000000.db.gz"));
            assert.match(await survey(site), /^found: A restore cannot choose by itself: there is no verified backup/);
            site.setSecret("store/secret-access-key", "wrong");
            assert.match(await survey(site), /^unreadable: .*SignatureDoesNotMatch/);
        }));

    it("takes a new volume for empty", () =>
        Site.with({}, async (site) => {
            const volume = fs.mkdtempSync(path.join(site.members.directory, "volume-"));
            assert.equal(await survey(site, { DESTINATION: volume, RCLONE_CONFIG_STORE_TYPE: "" }), "empty");
        }));
});
