// The store's operations, through the socket of a real courier.
import assert from "assert";
import * as fs from "fs";

import { call, download, list, remove, upload } from "../../archiver/store/client";
import { Site } from "../support/archive/archiver";
import { waitFor } from "../support/shell/wait";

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
});
