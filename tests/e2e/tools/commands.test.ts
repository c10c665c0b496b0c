// `npm run up` and the other commands on the local cluster, as a user types them: a killed run, the next run, the
// README's commands as printed, and a complete cleanup.
import assert from "node:assert/strict";
import { execFileSync, spawn } from "child_process";
import * as fs from "fs";
import * as path from "path";

import { CHECKOUT } from "../../../tools/support/paths";
import { hashOfFiles } from "../../../tools/support/hash";
import { sourceFiles } from "../../../tools/test-runner/source-files";
import { groupOf } from "../../../tools/dev-cluster/kubernetes/cgroups";
import { backupClaim, ON_VOLUME } from "../../support/e2e/backups";
import { cache, command, env, createCache, npm, runWith } from "../../support/commands";
import { healthy } from "../../support/e2e/members-table";
import { runbook } from "../../support/runbook";
import { waitFor } from "../../support/shell/wait";

/** The content hash of every file in the checkout, except those that the tutorial may be writing. */
function checkout(): Record<string, string> {
    const files = sourceFiles(CHECKOUT, ".").filter((file) => !file.endsWith(".jsonl"));
    return Object.fromEntries(files.map((file) => [file, hashOfFiles(CHECKOUT, [file])]));
}

describe("the commands", () => {
    before(createCache);

    after(() => npm("down"));

    it("create a cluster after a killed run, and the README's commands work on it", async () => {
        const before = checkout();
        await killUpAt("Waiting for Job");
        const shown = await npm("up");
        assert.equal(shown.match(/^infra-etcd-cluster-\d +[0-9a-f]+ +(leader|follower) .* healthy$/gm)?.length, 3);
        assert.equal(await npm("shell", runbook("Write a key", "README.md")[1]!), "OK\ngreeting\nhello\n");
        assert.equal(await npm("shell", runbook("Connect as root", "docs/clients.md")[0]!), "greeting\nhello\n");
        const put = 'etcdctl --endpoints "$(pulumi stack output endpoint)" put greeting hello';
        const trusting = `export ETCDCTL_CACERT="$(mktemp)"; pulumi stack output caCert >"$ETCDCTL_CACERT"; ${put}`;
        await assert.rejects(npm("shell", trusting), /user name is empty/);
        await assert.rejects(npm("shell", put), /certificate signed by unknown authority/);
        const other = "pulumi config set -s other replicas 9 && pulumi -s other config get replicas";
        const answered = await npm(
            "shell",
            `pulumi stack init other >/dev/null && ${other} && pulumi stack rm --yes other >&2`,
        );
        assert.equal(answered.trim(), "9");
        assert.match(await npm("shell", runbook("Scale to five members", "README.md")[0]!), /^pods: 5 of 5 Ready$/m);
        await healthy(5, () => npm("status"));
        assert.deepEqual(checkout(), before, "the checkout was changed");
    });

    it("warn that the shell has no outside network", async () => {
        const opened = runWith({}, "shell");
        opened.child.stdin!.end("exit\n");
        const { stdout, stderr } = await opened;
        assert.match(stdout + stderr, /has no outside network.*npm install/);
    });

    it("take a backup without pulling the rclone image from a registry", async () => {
        const settings = `--plaintext 'backup.schedule=${ON_VOLUME.schedule}' --plaintext backup.volume=${ON_VOLUME.volume}`;
        const claim = `echo '${backupClaim()}' | kubectl apply -f -`;
        await npm("shell", `${claim} && pulumi config set-all --path ${settings} && pulumi up --yes`);
        const { stdout, stderr } = await runWith({}, "shell", "etcd-cluster backup now");
        assert.match(stdout + stderr, /proven: \/backup\/infra-etcd-cluster\//);
    });

    it("remove the cluster completely", async () => {
        await npm("down");
        const home = path.join(cache, "clusters/dev");
        const groups = ["/sys/fs/cgroup", "-type", "d", "-name", groupOf(home)];
        assert.equal(execFileSync("find", groups, { encoding: "utf8" }), "");
        assert.equal(fs.existsSync(home), false);
        assert.equal(fs.existsSync(path.join(cache, "stacks/local/state")), false);
        // An empty backend, so that `status` cannot fall back to a stack of the developer's.
        const pulumi = { PULUMI_BACKEND_URL: `file://${cache}`, PULUMI_HOME: path.join(cache, "pulumi-home") };
        await assert.rejects(runWith(pulumi, "status"), /found no stack to use\.[^]*run `npm run up`/);
        await npm("down");
    });

    it("refuse a context that does not exist", async () => {
        await assert.rejects(npm("up", "--context", "nobody"), /no (usable context|readable kubeconfig)/);
    });
});

/** Starts `up`. Once it prints `text`, kills the command, the engine and the providers with SIGKILL. */
async function killUpAt(text: string): Promise<void> {
    const child = spawn("node", command("up"), {
        cwd: CHECKOUT,
        env,
        detached: true,
        stdio: ["ignore", "pipe", "pipe"],
    });
    const ended = new Promise((resolve) => child.once("exit", resolve));
    let output = "";
    child.stdout.on("data", (data: Buffer) => (output += data));
    child.stderr.on("data", (data: Buffer) => (output += data));
    await waitFor(`up to print "${text}"`, () => output.includes(text), { limit: 600, report: () => output });
    const engine = fs.readFileSync(path.join(cache, "stacks/local/engine"), "utf8").split(" ")[0];
    process.kill(-child.pid!, "SIGKILL");
    process.kill(-Number(engine), "SIGKILL");
    await ended;
}
