// The reason codes: members report them, and the Jobs and the command read them alike.
import assert from "node:assert/strict";
import * as fs from "fs";
import * as path from "path";

import { parseReason } from "../../cli/cluster/reason";
import { diagnose } from "../../cli/diagnosis/diagnose";
import { parseReport, POD_CODES } from "../../components/etcd-cluster/for-cli";
import { scriptNames, SCRIPTS } from "../../tools/support/scripts";
import { Shell } from "../support/shell/functions";
import { member, view } from "../support/unit/cli-view";

const textOf = (name: string) => fs.readFileSync(path.join(SCRIPTS, name), "utf8");
const members = scriptNames()
    .filter((name) => name.startsWith("member/"))
    .map(textOf)
    .join("\n");
const codes = Array.from(
    members.matchAll(/(?:log_reason|cluster_state_await) (?:["']([\w$-]+)[^"']*["']|(\S+)) ["']/g),
    ([, quoted, plain]) => (quoted ?? plain)!,
);

const findingFor = (status: string) =>
    diagnose(view([member(0), member(1), member(2, { hasQuorum: false, status })]), [])[0]!;

describe("reason codes", () => {
    it("come with every status of a member, and are those that the command knows", () => {
        assert.doesNotMatch(members, /log_status/);
        const causes = /crash_cause STATUS: prints (.*?)\./.exec(members)![1]!.split(/, | or /);
        const reported = codes.flatMap((code) => causes.map((cause) => code.replace("$cause", cause)));
        const written = Array.from(members.matchAll(/'reason-code: ([\w-]+)'/g), ([, code]) => code);
        assert.deepEqual([...new Set([...reported, ...written])].sort(), [...POD_CODES].sort());
    });

    it("each have more advice than an unknown code", () => {
        const adviceFor = (code: string) => JSON.stringify(findingFor(`text\nreason-code: ${code}`));
        assert.deepEqual(
            POD_CODES.filter((code) => adviceFor(code) === adviceFor("from-a-later-version")),
            [],
        );
    });

    it("reach the command with their field", () => {
        const shell = new Shell(["member/start", "member/for-cli/report"]);
        const { out } = shell.run(
            "log_reason 'unready-unknown-user user=a b' 'for people'; timeout() { false; }; main",
        );
        assert.deepEqual(parseReason(parseReport(out.join("\n"))!.status), {
            code: "unready-unknown-user",
            text: "for people",
            fields: { user: "a b" },
        });
    });

    it("reach the Jobs without their field, and are never guessed from a sentence", () => {
        const codeOf = (status: string) => new Shell(["rollout/rollout"]).run(`reason_code '${status}'`).out;
        assert.deepEqual(codeOf("for people reason-code: unready-unknown-user user=a b"), ["unready-unknown-user"]);
        assert.deepEqual(codeOf("CRASHED: the volume is full"), []);
        assert.equal(parseReason("CRASHED: the volume is full").code, "other");
    });

    it("do not advise waiting for a recovery from an ordinal without data", () => {
        assert.match(findingFor("text\nreason-code: wait-recovery-without-data").next, /recoverFrom 0 && pulumi up/);
    });
});
