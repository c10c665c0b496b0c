// The output of `npm run status`, given a member table and Kubernetes objects.
import assert from "assert";

import { statusOf, type ObjectOfCluster } from "../../../tools/cli/cluster-status";
import { readTable } from "../../../tools/cli/members";
import { coloured, describe as statusLines } from "../../../tools/cli/status";
import { TestCa } from "../../support/shell/tls";

const row = (...cells: string[]) => [36, 17, 9, 9, 8, 0].map((width, index) => cells[index]!.padEnd(width)).join(" ");
const HEAD = row("NAME", "ID", "ROLE", "VERSION", "DB-SIZE", "HEALTH");
const TABLE = `${[
    HEAD,
    row("(not started)", "a1", "-", "-", "-", "unreachable"),
    row(`${"long-".repeat(8)}0`, "b2", "leader", "3.6.16", "1.2MB", "NOSPACE"),
    "alarm NOSPACE: a database is full",
].join("\n")}\n`;

const NOW = new Date("2026-03-01T12:10:00Z");
const members: ObjectOfCluster = {
    kind: "StatefulSet",
    metadata: { name: "db" },
    spec: {
        replicas: 3,
        template: {
            spec: { containers: [{ name: "etcd", env: [{ name: "ETCD_QUOTA_BACKEND_BYTES", value: "2000000000" }] }] },
        },
    },
    status: { replicas: 3, readyReplicas: 2, updatedReplicas: 1 },
};
const job = (name: string, schedule: string, timeZone?: string): ObjectOfCluster => ({
    kind: "CronJob",
    metadata: { name },
    spec: { schedule, timeZone },
});

describe("the status", () => {
    it("parses the member table into columns and alarms", () => {
        const { members, alarms } = readTable(TABLE);
        assert.deepEqual(members[0], {
            ...{ name: "(not started)", id: "a1", role: "-" },
            ...{ version: "-", dbSize: "-", health: "unreachable" },
        });
        assert.deepEqual([members[1]!.name.length, members[1]!.dbSize, members[1]!.health], [41, "1.2MB", "NOSPACE"]);
        assert.deepEqual([members.length, alarms], [2, ["alarm NOSPACE: a database is full"]]);
    });

    it("changes only the table's colours", () => {
        const shown = coloured(TABLE);
        assert.equal(shown.replace(/\x1b\[\d+m/g, ""), TABLE);
        assert.match(shown, /\x1b\[31munreachable\x1b\[0m/);
    });

    it("reports outdated pods, the certificate, and the next runs in each schedule's time zone", async () => {
        const ca = await TestCa.make();
        const files = await ca.sign({ commonName: "etcd", dnsNames: ["etcd"], ipAddresses: [] });
        const certificate = Buffer.from(files["tls.crt"]).toString("base64");
        const objects = [members, job("db-backup", "30 8 * * *", "America/New_York"), job("db-defrag", "17 * * * *")];
        const status = statusOf("db", objects, certificate, NOW);
        assert.deepEqual(status.pods, { wanted: 3, ready: 2, outdated: 2 });
        assert.equal(status.quota, 2e9);
        assert.equal(status.nextBackup!.toISOString(), "2026-03-01T13:30:00.000Z");
        assert.equal(status.nextDefragmentation!.toISOString(), "2026-03-01T12:17:00.000Z");
        const lines = statusLines(status, "npm run up", NOW.getTime()).join("\n");
        assert.match(lines, /2 of 3 Ready, 2 on an older revision; run npm run up/);
        assert.match(lines, /next backup: in 80 min \(2026-03-01T13:30Z\)/);
        const expired = statusLines(status, "pulumi up", status.certificateEnds!.getTime() + 1).join("\n");
        assert.match(expired, /certificate: EXPIRED; run pulumi up/);
    });

    it("omits features that are not enabled", () => {
        const { quota, certificateEnds, backups, nextBackup, nextDefragmentation } = statusOf("db", []);
        assert.deepEqual([quota, certificateEnds, backups, nextBackup, nextDefragmentation], Array(5).fill(undefined));
    });
});
