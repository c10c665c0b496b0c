// The baseline without Kubernetes, TLS or auth: three etcd processes, one in each node's network namespace.
import { spawn, type ChildProcess } from "child_process";
import { once } from "events";
import * as fs from "fs";
import * as path from "path";

import { nodesOf } from "../../../tools/dev-cluster/kubernetes/network";
import { findSandbox } from "../../../tools/dev-cluster/kubernetes/sandbox";
import { home } from "../../support/e2e/processes";
import { waitFor } from "../../support/shell/wait";
import type { Target } from "./figures";

/** These ports differ from those of the control plane's etcd. */
const CLIENT_PORT = 32479;
const PEER_PORT = 32480;

/** Runs the three processes until `work` ends. */
export async function withBareEtcd(work: (target: Target) => Promise<void>): Promise<void> {
    const directory = fs.mkdtempSync(path.join(process.env.TEST_WORK!, "bare-"));
    const nodes = nodesOf(3).map((node) => ({
        ...node,
        client: `http://${node.address}:${CLIENT_PORT}`,
        peer: `http://${node.address}:${PEER_PORT}`,
    }));
    const all = nodes.map(({ name, peer }) => `${name}=${peer}`).join();
    const running: ChildProcess[] = [];
    try {
        for (const { name, own, client, peer } of nodes) {
            const flags = {
                name,
                "data-dir": path.join(directory, name),
                "listen-client-urls": client,
                "advertise-client-urls": client,
                "listen-peer-urls": peer,
                "initial-advertise-peer-urls": peer,
                "initial-cluster": all,
                "log-level": "fatal",
            };
            const etcd = ["etcd", ...Object.entries(flags).map(([flag, value]) => `--${flag}=${value}`)];
            // The tests already run in the first node's network namespace.
            const space = `--net=/proc/${findSandbox(home())!.pid}/root/run/netns/${name}`;
            const [program, ...args] = own ? ["nsenter", space, "--", ...etcd] : etcd;
            running.push(spawn(program!, args, { stdio: ["ignore", "ignore", "inherit"] }));
        }
        const endpoints = nodes.map(({ client }) => client);
        const healthy = async (url: string) => (await fetch(`${url}/health`)).ok;
        await waitFor("etcd without Kubernetes", async () =>
            (await Promise.all(endpoints.map(healthy))).every(Boolean),
        );
        await work({ endpoints });
    } finally {
        for (const etcd of running) {
            const ended = once(etcd, "exit");
            if (etcd.exitCode === null && etcd.signalCode === null && etcd.kill()) {
                await ended;
            }
        }
        fs.rmSync(directory, { recursive: true });
    }
}
