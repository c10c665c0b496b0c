// The store's operations, through the socket of a real courier.
import assert from "node:assert/strict";
import * as fs from "fs";

import { call, download, list, remove, upload } from "../../backup-restore/store/client";
import { Site } from "../support/archive/archiver";
import { sleep, waitFor } from "../support/shell/wait";

const withCourier = (work: (site: Site, file: string) => Promise<void>) =>
    Site.with({}, async (site) => {
        const { work: directory } = site.archiver({}, "");
        process.env.WORK_DIR = directory;
        fs.writeFileSync(`${directory}/content`, Buffer.alloc(3e6, "content"));
        await work(site, `${directory}/content`).finally(() => delete process.env.WORK_DIR);
    });

const pathsIn = async (...listing: Parameters<typeof list>) => (await list(...listing)).map(({ path }) => path).sort();

describe("the store", () => {
    it("lists, uploads, downloads and deletes, and takes what is missing for no failure", () =>
        withCourier(async (_, file) => {
            assert.deepEqual(await list({ directory: "a" }), []);
            for (const target of ["a/1/x", "a/2/y", "a/3/z"]) {
                await upload(file, target);
            }
            assert.deepEqual(await pathsIn({ directory: "", depth: 2 }), ["a/", "a/1/", "a/2/", "a/3/"]);
            assert.deepEqual(await pathsIn({ directory: "a", only: ["1", "3", "4"] }), ["a/1/x", "a/3/z"]);
            await remove(["a/2/y", "a/2/never"]);
            const [deleted, kept] = await download([{ path: "a/2/y" }, { path: "a/1/x" }]);
            assert.deepEqual([deleted, kept!.equals(fs.readFileSync(file))], [undefined, true]);
        }));

    it("says by a code why it fails, and stores no upload that was cut short", () =>
        withCourier(async (site, file) => {
            await assert.rejects(remove(["a/../../other/x"]), { code: "refused" });
            await assert.rejects(download([{ path: "a/x.0123456789abcdef.enc" }]), { code: "key" });
            async function* cutShort() {
                yield Buffer.from("half");
                throw new Error("the disk failed");
            }
            await assert.rejects(call("put", { target: "a/x" }, cutShort), /the disk failed/);
            assert.deepEqual(site.files(/./), []);
            site.setSecret("store/secret-access-key", "wrong");
            // The server would close the connection before it has read a large file.
            fs.truncateSync(file, 1);
            const denied = { code: "store", message: /^cannot (put|list) files in store:.*SignatureDoesNotMatch/ };
            await assert.rejects(upload(file, "a/x"), denied);
            await assert.rejects(list({ directory: "a" }), denied);
        }));

    it("fails a request at once if its container is killed, and serves again after the restart", () =>
        Site.with({}, async (site) => {
            const archiver = site.archiver();
            await archiver.caughtUp();
            let isHanging = false;
            site.store.intercept = ({ method }) => method === "PUT" && (isHanging = true);
            await site.members.put("a", "1");
            await waitFor("the upload", () => isHanging);
            archiver.restartCourier();
            await archiver.until(
                "the failure",
                () => /cannot upload: the connection .* ended early/.test(archiver.log),
                10,
            );
            site.store.intercept = () => {};
            await archiver.caughtUp();
            await site.assertRestores();
        }));

    it("does not take a listing that gets 404 for an empty one", () =>
        withCourier(async (site) => {
            site.store.refuse(404, "NoSuchBucket", () => true);
            await assert.rejects(list({ directory: "a" }), /answers 404. Check the bucket's name/);
        }));

    it("reads the other manifests if one is in a cold class, but takes no cold segment for damaged", () =>
        withCourier(async (site) => {
            const names = ["cold.json", "warm.json", "cold.gz"];
            await site.store.putAll(Object.fromEntries(names.map((name) => [`${site.members.name}/${name}`, name])));
            site.store.refuse(403, "InvalidObjectState", ({ method, url }) => method === "GET" && /cold/.test(url!));
            const files = names.map((path) => ({ path }));
            assert.deepEqual((await download(files.slice(0, 2))).map(String), ["", "warm.json"]);
            await assert.rejects(download(files), /restore first/);
        }));

    it("counts a repeated upload that it may not overwrite only if the content is equal", () =>
        withCourier(async (site, file) => {
            await upload(file, "a/x");
            site.store.loseResponses(() => false);
            await upload(file, "a/x", { isRetry: true });
            fs.appendFileSync(file, "more");
            await assert.rejects(upload(file, "a/x", { isRetry: true }), /AccessDenied/);
        }));

    it("gets a stalled upload again long before its timeout of a minute, and may also be slow for good", () =>
        Site.with({}, async (site) => {
            const archiver = site.archiver();
            await archiver.caughtUp();
            let uploads = 0;
            site.store.intercept = async ({ method }) => method === "PUT" && (++uploads === 1 || sleep(7000));
            await site.members.put("a", "1");
            await waitFor("the second attempt", () => uploads > 1, { limit: 30 });
            await archiver.caughtUp();
        }));
});
