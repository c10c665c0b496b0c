// Which pods count as outdated when their revisions differ. tests/e2e/cluster/standard-commands.test.ts covers the real templates.
import assert from "node:assert/strict";

import { Shell } from "../support/shell/functions";

describe("pods of an older revision", () => {
    const env = (more = "") => `"env":[]interface {}{map[string]interface {}{"name":"A", "value":"1"}${more}}`;
    const RELOADED = env(', map[string]interface {}{"name":"STAKATER_KEYS_SECRET", "value":"9"}');

    /** The outdated ordinals, if ordinal 0 runs `old` and ordinal 1 the newest revision. `ERROR:` makes a read fail. */
    function outdated(old: string, newest: string): string {
        const { out } = new Shell(["rollout/rollout"]).has("state/pods", "0 u0 old True yes\n1 u1 new True yes").run(
            `REVISION=new
            kube() {
                if [ "$3" = old ]; then set -- '${old}'; else set -- '${newest}'; fi
                case $1 in ERROR:*) KUBE_ERROR=$1; return 1 ;; esac
                printf '%s' "$1"
            }
            if pods_merge_equal_revisions; then pods_outdated; else echo unknown; fi`,
        );
        return out.join();
    }

    it("are current if only Reloader's variable differs", () => {
        assert.equal(outdated(env(), env()), "");
        assert.equal(outdated(env(), RELOADED), "");
    });

    it("are outdated if the template differs or is gone", () => {
        assert.equal(outdated(env(), RELOADED.replace("STAKATER", "OTHER")), "0");
        assert.equal(outdated("", ""), "0");
    });

    it("cost one read of each template, however often they are compared", () => {
        const { out } = new Shell(["rollout/rollout"]).run(
            `kube() { echo "reads $3" >&5; }; exec 5>&1; pods_read_template old; pods_read_template old`,
        );
        assert.deepEqual(out, ["reads old"]);
    });

    it("are not judged while a template cannot be read", () => {
        assert.equal(outdated("ERROR: (Forbidden)", env()), "unknown");
        assert.equal(outdated("ERROR: timeout", env()), "unknown");
        assert.equal(outdated(env(), "ERROR: timeout"), "unknown");
    });
});
