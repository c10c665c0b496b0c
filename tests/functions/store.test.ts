// backup/lib/store.sh: SAS URLs, and the errors that it passes on.
import assert from "node:assert/strict";

import { Shell } from "../support/shell/functions";

const URL = "https://account.blob.core.windows.net/backups?sv=2025&sig=c2lnbmF0dXJl";
const shell = (url: string) =>
    new Shell(["backup/copy"])
        .with({ DESTINATION: "store:backups", RCLONE_CONFIG_STORE_TYPE: "azureblob" })
        .has("secrets/store/sas-url", url);

describe("a SAS URL", () => {
    const opens = (url: string) => {
        const { out } = shell(url).run(
            'step_fail() { echo "$*"; exit 1; }\nstore_open\necho "$RCLONE_CONFIG_STORE_SAS_URL"',
        );
        return out.join("\n");
    };

    it("is passed on unchanged, or rejected if malformed, because rclone would log it", () => {
        assert.equal(opens(URL), URL);
        const token = URL.split("?")[1]!;
        for (const wrong of [token, `?${token}`, `${URL}\r`, `${URL} `, `"${URL}`, "https://account/backups?"]) {
            const message = opens(wrong);
            assert.match(message, /^store sas-url in the store's Secret /, wrong);
            assert.doesNotMatch(message, /c2lnbmF0dXJl/);
        }
    });

    it("appears in errors without its signature", () => {
        const logsError = `timeout() { echo "2026/12/19 02:00:00 ERROR: Get \\"${URL}&comp=list\\": refused" >&2; return 1; }`;
        const { out } = shell(URL).run(
            `step_run_bounded() { shift; timeout; }\n${logsError}\nstore_rclone 5 lsf || echo "$STORE_ERROR"`,
        );
        assert.equal(out.join(), `ERROR: Get "${URL.replace(/sig=.*/, "sig=...")}&comp=list": refused`);
    });
});

describe("a failed download", () => {
    it("is reported whether or not rclone reports it", () => {
        const download = (code: string) =>
            shell(URL)
                .run(`store_rclone() { ${code}; }\nstore_get_path a "$STATE_DIR/a" || echo "$STORE_ERROR"`)
                .out.join();
        assert.equal(download(":"), "the file does not exist");
        assert.equal(download("STORE_ERROR=unreachable; return 1"), "unreachable");
        assert.equal(download('touch "$STATE_DIR/a"'), "");
    });
});
