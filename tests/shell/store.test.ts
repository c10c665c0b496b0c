// What the store's client is given, and what of its complaints is passed on: the shipped functions, with keys that are made up.
import assert from "assert";

import { Shell } from "../support/shell/functions";

const URL = "https://account.blob.core.windows.net/backups?sv=2025&sig=c2lnbmF0dXJl";
const shell = (url: string) =>
    new Shell(["backup/copy"])
        .with({ DESTINATION: "store:backups", RCLONE_CONFIG_STORE_TYPE: "azureblob" })
        .has("secrets/store/sas-url", url);

describe("a store that is opened by a URL", () => {
    const opens = (url: string) => {
        const { out } = shell(url).run(
            'step_fail() { echo "$*"; exit 1; }\nstore_open\necho "$RCLONE_CONFIG_STORE_SAS_URL"',
        );
        return out.join("\n");
    };

    it("gets it as it is, and nothing else, for the client would print what it cannot read", () => {
        assert.equal(opens(URL), URL);
        const token = URL.split("?")[1]!;
        for (const wrong of [token, `?${token}`, `${URL}\r`, `${URL} `, `"${URL}"`, "https://account/backups?"]) {
            const said = opens(wrong);
            assert.match(said, /^store sas-url in the Secret of the store /, wrong);
            assert.doesNotMatch(said, /c2lnbmF0dXJl/);
        }
    });

    it("is complained of without its signature", () => {
        const says = `timeout() { echo "2026/12/19 02:00:00 ERROR: Get \\"${URL}&comp=list\\": refused" >&2; return 1; }`;
        const { out } = shell(URL).run(
            `step_run_bounded() { shift; timeout; }\n${says}\nstore_rclone 5 lsf || echo "$STORE_ERROR"`,
        );
        assert.equal(out.join(), `ERROR: Get "${URL.replace(/sig=.*/, "sig=...")}&comp=list": refused`);
    });
});

describe("a file that does not come back", () => {
    it("is told of, whoever says so", () => {
        const brings = (code: string) =>
            shell(URL)
                .run(`store_rclone() { ${code}; }\nstore_get_path a "$STATE_DIR/a" || echo "$STORE_ERROR"`)
                .out.join();
        assert.equal(brings(":"), "it is not there");
        assert.equal(brings("STORE_ERROR=away; return 1"), "away");
        assert.equal(brings('touch "$STATE_DIR/a"'), "");
    });
});
