// Names and formats that both the scripts and the TypeScript write or read. Each table tests both sides.
import assert from "node:assert/strict";
import { createHash } from "crypto";
import * as fs from "fs";
import * as path from "path";

import { computeRevisionBump } from "../../../backup-restore/restore/revision";
import { checkSnapshot } from "../../../cli/backups/snapshot-file";
import { isRollbackAlarm, parseMembership } from "../../../cli/cluster/membership";
import { keepCommand } from "../../../components/etcd-cluster/settings/formats/kept-volumes";
import { parseQuantity } from "../../../components/etcd-cluster/settings/values/quantity";
import { fresh, learner, Shell, voter } from "../../support/shell/functions";
import * as names from "../../../components/etcd-cluster/names";

describe("the scripts and the TypeScript agree on", () => {
    it("names, ports and limits", () => {
        const { recoveryRequest, commandRequest } = names.namesOf("set");
        const values: Record<string, string | number> = {
            $CLIENT_PORT: names.CLIENT_PORT,
            $PEER_PORT: names.PEER_PORT,
            $METRICS_PORT: names.METRICS_PORT,
            $MAX_REPLICAS: names.MAX_REPLICAS,
            $PASSWORD_KEY: names.PASSWORD_KEY,
            $COMMAND_NAME: commandRequest,
            $RECOVER_FROM: names.RECOVER_FROM,
            $STORAGE_SIZE: names.STORAGE_SIZE,
            "$(pod_host 2)": names.memberHost("set", 2, "default", "cluster.local"),
            "$(STABLE_ADDRESSES=yes pod_host 2)": names.stableHost("set", 2, "default", "cluster.local"),
        };
        const { out } = new Shell(["member/start"])
            .with({ MAX_REPLICAS: "", SERVICE_NAME: "set", REQUEST_NAME: recoveryRequest })
            .run(`printf '%s\\n' ${Object.keys(values).join(" ")}`);
        assert.deepEqual(out, Object.values(values).map(String));
    });

    it("the alarm of a rollback", () => {
        const { out } = new Shell(["lib/env"]).run('echo "$ROLLBACK_ALARM"');
        assert.deepEqual(parseMembership(out[0]!).alarms.map(isRollbackAlarm), [true]);
    });

    it("the fields of the member list", () => {
        for (const line of [voter(0), learner(1), fresh(2)]) {
            const { id, name, peerUrls, clientUrls, isLearner } = parseMembership(line).members[0]!;
            const { out } = new Shell(["lib/env"]).run(
                `for field in id name peer-urls client-urls learner; do echo "=$(membership_get $field '${line}')"; done`,
            );
            assert.deepEqual(
                out,
                [id, name, peerUrls, clientUrls, isLearner].map((field) => `=${String(field)}`),
            );
        }
    });

    it("the value of confirmKeptVolumes", () => {
        const pvcs = [
            { name: "datadir-set-0", uid: "0b2c1234-0000-4000-8000-000000000000" },
            { name: "datadir-set-2", uid: "00000001-aaaa-4000-8000-000000000000" },
        ];
        const rows = pvcs.map(({ name, uid }) => `${name} ${uid}`);
        const { out } = new Shell(["lib/env"]).run('kube() { echo "$LIST"; }; kept_command', rows);
        const expected = "pulumi config set --plaintext confirmKeptVolumes 0-0b2c1234,2-00000001 && pulumi up";
        assert.deepEqual([out[0], keepCommand(pvcs.map((metadata) => ({ metadata })))], [expected, expected]);
    });

    it("the bytes of a volume's size", () => {
        const SIZES = {
            "1000": 1000,
            "2k": 2e3,
            "2Ki": 2048,
            "1.5Gi": 1.5 * 2 ** 30,
            "1G": 1e9,
            "1e9": 1e9,
            "5000m": 5,
        };
        for (const [text, bytes] of Object.entries(SIZES)) {
            const { out } = new Shell(["lib/env"]).run(
                `printf 'less - ${bytes - 1}\\nequal - ${bytes}\\n' | pvc_smaller_than capacity ${text}`,
            );
            assert.deepEqual([out, parseQuantity(text)], [["less "], bytes], text);
        }
    });

    it("the first revision after a restore", () => {
        for (const seconds of [1_800_000_000, 1_700_000_000]) {
            for (const [revision, high] of [
                [7, "no"],
                [7, "yes"],
                [1e14, "no"],
                [2e15, "no"],
            ] as const) {
                const code = `date() { echo ${seconds}; }; snapshot_revision_bump ${revision} ${high}`;
                const expected = computeRevisionBump(revision, high === "yes", seconds * 1000);
                assert.deepEqual(new Shell(["lib/snapshot"]).run(code).out, [String(expected)]);
            }
        }
    });

    it("the hash at the end of a snapshot", async () => {
        const database = Buffer.alloc(1024, "data");
        const snapshot = Buffer.concat([database, createHash("sha256").update(database).digest()]);
        const FILES: [Buffer, RegExp][] = [
            [snapshot, /^$/],
            [database, /has no hash at its end/],
            [snapshot.subarray(0, -1), /has no hash at its end/],
            [snapshot.subarray(512), /is damaged/],
        ];
        for (const [content, problem] of FILES) {
            const shell = new Shell(["lib/env"]);
            const file = path.join(shell.folder, "snapshot.db");
            fs.writeFileSync(file, content);
            assert.match(shell.run(`snapshot_etcdutl() { :; }; snapshot_check ${file}`).out.join(), problem);
            const inCommand = checkSnapshot(file).then(() => "");
            assert.match(await inCommand.catch((error: Error) => error.message), problem);
        }
    });
});
