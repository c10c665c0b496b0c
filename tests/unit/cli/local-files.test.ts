// The command, with a stubbed kubectl: it replaces no local file unasked, copes with a full disk, and refuses arguments that Node.js cannot decode.
import assert from "node:assert/strict";
import { spawnSync, type SpawnSyncReturns } from "child_process";
import { createHash } from "crypto";
import * as fs from "fs";
import * as path from "path";

import { CHECKOUT } from "../../../tools/support/paths";
import { OWN_VERSION } from "../../support/unit/cli-view";
import { useMachine } from "../../support/unit/machine";

const COMMAND = path.join(process.env.PROGRAM_UNDER_TEST ?? CHECKOUT, "cli/bin/etcd-cluster");
const PAGE = Buffer.alloc(512, "new");
const SNAPSHOT = Buffer.concat([PAGE, createHash("sha256").update(PAGE).digest()]);
const POD = {
    kind: "Pod",
    metadata: { name: "db-0", annotations: OWN_VERSION },
    spec: { containers: [] },
    status: {
        conditions: [{ type: "Ready", status: "True" }],
        containerStatuses: [{ name: "etcd", state: { running: {} } }],
    },
};
const ARCHIVER = {
    kind: "Pod",
    metadata: { name: "db-archiver", annotations: OWN_VERSION },
    status: { containerStatuses: [{ name: "archive", state: { running: {} } }] },
};

describe("etcd-cluster", function () {
    this.timeout(120_000);
    const machine = useMachine();
    const read = (file: string): Buffer => fs.readFileSync(path.join(machine.home, file));

    /** `download` is the shell code that stands for the transfer from a pod. `setup` runs before the command. */
    function run(words: string, download = "cat stream", setup = ":"): SpawnSyncReturns<string> {
        fs.writeFileSync(path.join(machine.home, "stream"), SNAPSHOT);
        machine.stub(
            "kubectl",
            `PATH=/usr/bin:/bin
            case $* in
                *'config view'*) echo '{}' ;;
                *xxd* | *archiver.sh*) ${download} ;;
                *report.sh*) printf '%s\\n' 'version 2' 'time 1' 'hasQuorum yes' ;;
                *membership.sh*) ;;
                *LOCAL_CLIENT_URL*) printf '%s\\n' 2378 '' '' 512 copy ;;
                *exec*) exit 1 ;;
                *events*) echo '{"items":[]}' ;;
                *) echo '${JSON.stringify({ items: [POD, ARCHIVER] })}' ;;
            esac`,
        );
        const line = `${setup}; exec "$0" "$1" -n infra --name db ${words}`;
        return spawnSync("/bin/sh", ["-c", line, process.execPath, COMMAND], {
            cwd: machine.home,
            encoding: "utf8",
            timeout: 90_000,
        });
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

    const leftovers = () => fs.readdirSync(machine.home).filter((name) => name.endsWith(".part"));
    /** Makes a write beyond 2 MB fail, as on a full disk. */
    const SMALL_DISK = "ulimit -f 4096";

    it("snapshot save names a failed write, and leaves no file", () => {
        const { status, stderr } = run(
            "snapshot save s.db",
            "trap '' XFSZ; head -c 9000000 /dev/zero; true",
            SMALL_DISK,
        );
        assert.match(stderr, /cannot copy a snapshot from db-0 to s.db.part: EFBIG/);
        assert.deepEqual([status, leftovers()], [1, []]);
    });

    it("snapshot save leaves no file after Ctrl-C", () => {
        const { signal } = run("snapshot save s.db", "cat stream; kill -INT $PPID; sleep 2");
        assert.deepEqual([signal, leftovers()], ["SIGINT", []]);
    });

    it("snapshot save refuses a directory before the download", () => {
        const { status, stderr } = run("snapshot save bin --overwrite");
        assert.match(stderr, /bin is a directory/);
        assert.deepEqual([status, machine.calls("kubectl").join().includes("xxd")], [2, false]);
    });

    it("history lists more values than fit in its memory", () => {
        machine.write("change", `${JSON.stringify({ revision: 2, time: 1, key: "L2E=", value: "A".repeat(2e6) })}\n`);
        const answer = "for i in $(seq 80); do cat change; done; echo end";
        for (const format of ["text", "json"]) {
            const { status, stderr } = run(
                `history /a -o ${format} >out`,
                answer,
                "export NODE_OPTIONS=--max-old-space-size=100",
            );
            assert.equal(status, 0, stderr);
        }
        assert.equal(JSON.parse(String(read("out"))).length, 80);
    });

    for (const words of ["history KEY", "restore --prefix KEY --to latest", "etcdctl -- del KEY"]) {
        it(`refuses ${words} before it asks the cluster, if KEY is not UTF-8`, () => {
            const { status, stderr } = run(words.replace("KEY", `"$(printf '/a\\377')"`));
            assert.match(stderr, /not valid UTF-8/);
            assert.deepEqual([status, machine.calls("kubectl")], [2, []]);
        });
    }
});
