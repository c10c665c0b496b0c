// etcdctl.sh, which users run to inspect and repair a cluster. It logs in with every TLS mode, with auth on or off, and
// during a password rotation. The leak detector checks throughout that no command line contains the password.
import assert from "node:assert/strict";
import * as fs from "fs";

import { login } from "../support/shell/client";
import { Cluster, type ClusterOptions } from "../support/shell/cluster";
import { environment } from "../support/shell/environment";
import type { FakePod, Result } from "../support/shell/pod";

/** `kubectl exec POD -c etcd -- /toolbox/sh /scripts/etcdctl.sh ARGS`, with that text as standard input. */
function etcdctl(pod: FakePod, args: string[], input = ""): Promise<Result> {
    fs.writeFileSync(pod.path("stdin"), input);
    return pod.exec(["/toolbox/sh", "/scripts/etcdctl.sh", ...args], 60, pod.path("stdin"));
}

async function outputOf(pod: FakePod, args: string[], input?: string): Promise<string> {
    const { code, output } = await etcdctl(pod, args, input);
    assert.equal(code, 0, `${args.join(" ")}: ${output}`);
    return output.trim();
}

const MODES: [string, Partial<ClusterOptions>][] = [
    ["without TLS", { tls: false }],
    ["with TLS", { tls: true }],
    ["with client certificates", { tls: true, tlsClientAuth: true }],
];

describe("etcdctl.sh", () => {
    for (const [name, mode] of MODES) {
        it(`runs as root ${name}, queries one or all members, reads standard input, and returns etcdctl's exit code`, () =>
            Cluster.with({ replicas: 2, ...mode }, async (cluster) => {
                await cluster.createPods();
                await cluster.allReady();
                const [first, second] = cluster.pods as [FakePod, FakePod];

                const status = await outputOf(first, ["endpoint", "status", "--cluster", "-w", "json"]);
                assert.equal((status.match(/"revision"/g) ?? []).length, 2, status);
                const alone = await outputOf(second, ["endpoint", "status", "-w", "simple"]);
                const itself = (await cluster.memberList()).find((member) => member.name === second.name)!;
                assert.deepEqual([alone.split("\n").length, alone.split(", ")[1]], [1, itself.id]);

                assert.equal(await outputOf(first, ["put", "key"], "a value\nof two lines"), "OK");
                assert.match(
                    await outputOf(second, ["txn"], 'value("key") = "other"\n\n\nget key\n\n'),
                    /of two lines/,
                );
                assert.match(await outputOf(first, ["snapshot", "save", "/var/run/etcd/s.db"]), /saved at/);
                assert.ok(fs.statSync(first.path("data/s.db")).size > 0);

                const wrong = await etcdctl(first, ["get", "key", "--rev=1000000"]);
                assert.notEqual(wrong.code, 0);
                assert.match(wrong.output, /future revision/);

                await outputOf(first, ["user", "add", "app", "--interactive=false"], "words");
                const denied = await etcdctl(first, ["--user=app:words", "get", "key"]);
                assert.match(denied.output, /permission denied/, "explicit credentials take precedence");
                const unknown = await etcdctl(first, ["--user=app", "--password", "other", "get", "key"]);
                assert.match(unknown.output, /authentication failed/);
                const nobody = ["--endpoints", "http://127.0.0.1:1", "--dial-timeout=1s", "--command-timeout=1s"];
                assert.notEqual(
                    (await etcdctl(first, [...nobody, "get", "key"])).code,
                    0,
                    "explicit endpoints take precedence",
                );
                if (cluster.tls) {
                    const others = [`--endpoints=https://${cluster.host(1)}:2379`, "get", "key"];
                    assert.match(await outputOf(first, others), /of two lines/);
                    const files = ["--cert", "/secrets/tls/tls.crt", "--key", "/secrets/tls/tls.key"];
                    assert.match(await outputOf(first, [...files, "--cacert=/secrets/tls/ca.crt", ...others]), /two/);
                    const foreign = await etcdctl(first, ["--cacert=/etc/resolv.conf", ...others]);
                    assert.notEqual(foreign.code, 0, "an explicit CA takes precedence");
                }
            }));
    }

    it("works while auth is disabled, and can enable it", () =>
        Cluster.with({ replicas: 1 }, async (cluster) => {
            await cluster.createPods();
            await cluster.allReady();
            const pod = cluster.pod(0);
            await outputOf(pod, ["auth", "disable"]);
            assert.match(await outputOf(pod, ["user", "list"]), /^root$/m);
            await outputOf(pod, ["auth", "enable"]);
            assert.match(await outputOf(pod, ["auth", "status"]), /true/);
        }));

    it("logs in with the current or the previous password, and changes it through standard input", () =>
        Cluster.with({ replicas: 1 }, async (cluster) => {
            // The members cannot rotate to a password that contains a space.
            const [later, spaced] = ["later-word", "a later word"];
            [later, spaced].forEach((password) => environment().leaks.forbid(password));
            await cluster.createPods();
            await cluster.allReady();
            const pod = cluster.pod(0);
            pod.mountSecrets({ "root-password/password": spaced, "root-password/previous": cluster.password });
            assert.match(await outputOf(pod, ["user", "list"]), /^root$/m);
            await outputOf(pod, ["user", "passwd", "root", "--interactive=false"], `${later}\n`);
            await login(pod.clientUrl, later);
            pod.mountSecrets({ "root-password/password": later });
            assert.match(await outputOf(pod, ["user", "list"]), /^root$/m);
        }));
});
