// The server of the backup metrics.
import assert from "node:assert/strict";

import { step } from "../support/shell/backup-step";

describe("the backup results", () => {
    it("are served by a web server that runs the script again for each request", () => {
        const shell = step("backup/serve");
        // `exec` bypasses stubs, so the real httpd runs and exits on an invalid port.
        const { out, said } = shell.run("SCRIPTS_DIR=/scripts METRICS_PORT=127.0.0.1:none; main");
        assert.deepEqual(out, []);
        assert.match(said, /^httpd: bad port .*none/m);
        assert.equal(
            shell.file("state/www/cgi-bin/index.cgi"),
            "#!/toolbox/sh\nexec /toolbox/sh /scripts/backup/serve.sh",
        );
    });
});
