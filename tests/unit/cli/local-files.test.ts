// The command, with a stubbed kubectl: it replaces no local file unasked, and refuses arguments that Node.js cannot decode.
import assert from "node:assert/strict";
import { spawnSync, type SpawnSyncReturns } from "child_process";
import { createHash } from "crypto";
import * as fs from "fs";
import * as path from "path";

import { CHECKOUT } from "../../../tools/support/paths";
import { useMachine } from "../../support/unit/machine";

const COMMAND = path.join(process.env.PROGRAM_UNDER_TEST ?? CHECKOUT, "cli/bin/etcd-cluster");
const PAGE = Buffer.alloc(512, "new");
const SNAPSHOT = Buffer.concat([PAGE, createHash("sha256").update(PAGE).digest()]);
const POD = {
    kind: "Pod",
    metadata: { name: "db-0" },
    spec: { containers: [] },
    status: {
        conditions: [{ type: "Ready", status: "True" }],
        containerStatuses: [{ name: "etcd", state: { running: {} } }],
    },
};

describe("etcd-cluster", function () {
    this.timeout(120_000);
    const machine = useMachine();
    const read = (file: string): Buffer => fs.readFileSync(path.join(machine.home, file));

    /** `download` is the shell code that stands for the snapshot's transfer. */
    function run(words: string, download = "cat stream"): SpawnSyncReturns<string> {
        fs.writeFileSync(path.join(machine.home, "stream"), SNAPSHOT);
        machine.stub(
            "kubectl",
            `PATH=/usr/bin:/bin
            case $* in
                *'config view'*) echo '{}' ;;
                *saving.*) ${download} ;;
                *'df -Pk'*) printf '%s\\n' 9000000 512 0 ;;
                *exec*) exit 1 ;;
                *events*) echo '{"items":[]}' ;;
                *) echo '${JSON.stringify({ items: [POD] })}' ;;
            esac`,
        );
        const line = `"$0" "$1" -n infra --name db ${words}`;
        return spawnSync("/bin/sh", ["-c", line, process.execPath, COMMAND], { cwd: machine.home, encoding: "utf8" });
    }

    for (const command of ["snapshot save", "report"]) {
        it(`${command} replaces a file only with --overwrite`, () => {
            machine.write("earlier.db", "earlier");
            const { status, stderr } = run(`${command} earlier.db`);
            assert.equal(String(read("earlier.db")), "earlier");
            assert.equal(status, 3, stderr);
            assert.match(stderr, /earlier.db exists.* --overwrite/);
            assert.equal(run(`${command} earlier.db --overwrite`).status, 0);
            assert.notEqual(String(read("earlier.db")), "earlier");
        });
    }

    it("snapshot save keeps a file that has appeared during the download", () => {
        const { status } = run("snapshot save s.db", "printf other >s.db; cat stream");
        assert.deepEqual([status, String(read("s.db"))], [3, "other"]);
    });

    it("snapshot save --overwrite keeps the earlier file if the download is cut short", () => {
        machine.write("s.db", "earlier");
        const { stderr } = run("snapshot save s.db --overwrite", "head -c 100 stream");
        assert.match(stderr, /truncated/);
        assert.equal(String(read("s.db")), "earlier");
    });

    it("snapshot save shares no file with another run that still writes", () => {
        const other = fs.openSync(path.join(machine.home, "s.db.part"), "w");
        assert.equal(run("snapshot save s.db").status, 0);
        fs.writeSync(other, "late");
        fs.closeSync(other);
        assert.deepEqual(read("s.db"), SNAPSHOT);
    });

    for (const words of ["history KEY", "restore --prefix KEY --to latest", "etcdctl -- del KEY"]) {
        it(`refuses ${words} before it asks the cluster, if KEY is not UTF-8`, () => {
            const { status, stderr } = run(words.replace("KEY", `"$(printf '/a\\377')"`));
            assert.match(stderr, /not valid UTF-8/);
            assert.deepEqual([status, machine.calls("kubectl")], [2, []]);
        });
    }
});
