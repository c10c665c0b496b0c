// The doctor's notes on rejected clients. tests/archive/rejected-clients.test.ts checks the log entries against real servers.
import assert from "node:assert/strict";
import * as fs from "fs";
import * as path from "path";

import { Cluster } from "../../../cli/cluster/cluster";
import type { Kubectl, Outcome } from "../../../cli/cluster/kubectl";
import type { View } from "../../../cli/cluster/view";
import { readRejectedClients, type KnownLogins } from "../../../cli/features/doctor/rejected-clients";
import type { LogCode } from "../../../components/etcd-cluster/for-cli";
import { LEADERLESS, member, silent, view } from "../../support/unit/cli-view";

/** The time of the members' reports, in seconds. */
const NOW = member(0).report!.time!;
const ago = (seconds: number) => new Date((NOW - seconds) * 1000).toISOString();

const entry = (seconds: number, msg: string, fields: object) =>
    JSON.stringify({ level: "warn", ts: ago(seconds), caller: "a.go:1", msg, ...fields });
const handshake = (seconds: number, remote: string, error = "tls: first record does not look like a TLS handshake") =>
    entry(seconds, "rejected connection on client endpoint", { "remote-addr": remote, error });
const login = (seconds: number, user: string, error = "auth: authentication failed, invalid user ID or password") =>
    entry(seconds, "invalid authentication was requested", { user, error });
const scriptLine = (seconds: number, code: LogCode) =>
    `${ago(seconds).replace(".000", "")} db-1: text (log-code: ${code})`;

/** `logs` has the lines of each member, or kubectl's failure. */
function notesOf(logs: (string[] | Outcome)[], more: Partial<View> = {}, logins?: KnownLogins) {
    const run: Kubectl["run"] = async ([, pod]) => {
        const log = logs[Number(pod!.at(-1))]!;
        return Array.isArray(log) ? { status: 0, stdout: log.join("\n"), stderr: "" } : log;
    };
    const cluster = new Cluster("db", "infra", { run } as Kubectl);
    const members = logs.map((_, ordinal) => member(ordinal));
    return readRejectedClients(view(members, { cluster, ...more }), logins);
}

const clientsOf = async (lines: string[], more?: Partial<View>) =>
    (await notesOf([lines], more)).map(({ address, user }) => address ?? user);

describe("the doctor's notes on rejected clients", () => {
    it("count each client and cause across the members, the most recent first", async () => {
        const notes = await notesOf([
            [handshake(300, "10.0.0.7:1"), handshake(5, "[fd00::7]:1", "local error: tls: bad record MAC")],
            [handshake(30, "10.0.0.7:2"), login(60, "orders")],
        ]);
        assert.deepEqual(
            notes.map(({ id, text }) => `${id}: ${text.split(": ")[0]}`),
            [
                "server-not-trusted: The client at fd00::7 failed once, 5 s ago",
                "plain-http: The client at 10.0.0.7 failed 2 times, most recently 30 s ago",
                'login-failed: A login as "orders" failed once, 60 s ago',
            ],
        );
    });

    it("ignore TCP checks, peers, logins while auth is off, and other lines", async () => {
        const lines = [
            handshake(1, "10.0.0.7:1", "EOF"),
            handshake(1, "10.0.0.7:1", "read tcp 10.0.0.1:2379->10.0.0.7:1: read: connection reset by peer"),
            handshake(1, "10.0.0.7:1").replace("client endpoint", "peer endpoint"),
            login(1, "orders", "auth: authentication is not enabled"),
            ...["", "null", "7", '{"msg":', "panic: x"],
        ];
        assert.deepEqual(await clientsOf(lines), []);
    });

    it("ignore what happened over 15 minutes ago, or before a member started", async () => {
        const lines = [handshake(901, "10.0.0.1:1"), handshake(200, "10.0.0.2:1"), handshake(50, "10.0.0.3:1")];
        assert.deepEqual(await clientsOf(lines), ["10.0.0.3", "10.0.0.2"]);
        const restarted = member(0);
        restarted.pod!.status!.containerStatuses![0]!.state!.running!.startedAt = new Date(ago(100));
        assert.deepEqual(await clientsOf(lines, { members: [restarted] }), ["10.0.0.3"]);
    });

    it("ignore the cluster's own pods, but not a client that got the address of a finished one", async () => {
        const pod = (ip: string, state: object) => ({
            kind: "Pod",
            status: { podIPs: [{ ip }], containerStatuses: [{ state }] },
        });
        const finished = { terminated: { finishedAt: ago(100) } };
        const objects = [pod("10.0.0.1", { running: {} }), pod("10.0.0.2", finished), pod("10.0.0.3", finished)];
        const lines = [handshake(5, "10.0.0.1:1"), handshake(101, "10.0.0.2:1"), handshake(5, "10.0.0.3:1")];
        assert.deepEqual(await clientsOf(lines, { objects }), ["10.0.0.3"]);
    });

    it("blame root only if the scripts cannot have tried the password", async () => {
        const failed = login(100, "root");
        assert.deepEqual(await clientsOf([scriptLine(102, "root-verified"), failed]), ["root"]);
        assert.deepEqual(await clientsOf([scriptLine(230, "root-changed"), failed]), ["root"]);
        assert.deepEqual(await clientsOf([failed, scriptLine(100, "root-verified")]), []);
        assert.deepEqual(await clientsOf([scriptLine(200, "root-changed"), failed, login(100, "a")]), ["a"]);
        assert.deepEqual(await clientsOf([failed], { problem: "authentication failed" }), []);
        assert.deepEqual(await clientsOf([failed], { members: [member(0, LEADERLESS)] }), []);
    });

    it("know the lines that the scripts log about root's password", () => {
        const file = path.join(__dirname, "../../../components/etcd-cluster/scripts/member/reconcile/auth.sh");
        for (const code of ["root-verified", "root-changed"]) {
            assert.ok(fs.readFileSync(file, "utf8").includes(` (log-code: ${code})'`), code);
        }
    });

    it("show a user's name as short, quoted text", async () => {
        const [note, ...others] = await notesOf([[login(1, `a"\u001b[2J\u202e\n${handshake(1, "10.0.0.7:1")}`)]]);
        assert.deepEqual(others, []);
        assert.match(note!.text, /^A login as "a\\"\?\[2J\?\?\{/);
        assert.equal(note!.user!.length, 64);
        assert.deepEqual(await clientsOf([handshake(1, "not an address:1")]), []);
    });

    it("never advise a Secret that fails, and say if a Secret works again", async () => {
        const logins = new Map(Object.entries({ broken: false, repaired: true }));
        const notes = await notesOf([[login(1, "broken"), login(2, "repaired"), login(3, "other")]], {}, logins);
        assert.equal(notes.length, 2);
        assert.match(notes[0]!.text, /"repaired" .*the login in its Secret works now/);
        assert.match(notes[1]!.text, /"other" .*Use the current login in its Secret/);
    });

    it("list ten clients, and count the rest", async () => {
        const notes = await notesOf([Array.from({ length: 13 }, (_, index) => handshake(1, `10.0.0.${index}:1`))]);
        assert.equal(notes.length, 11);
        assert.match(notes.at(-1)!.text, /not listed: 3\./);
    });

    it("say that a log cannot be read, and do not wait for a silent pod", async () => {
        const forbidden = { status: 1, stdout: "", stderr: "Error from server (Forbidden)" };
        const notes = await notesOf([[login(1, "a")], forbidden]);
        assert.deepEqual(
            notes.map(({ id }) => id),
            ["login-failed", "log-unreadable"],
        );
        assert.deepEqual(await notesOf([forbidden], { members: [silent(0)] }), []);
    });
});
