/** Certificate and CA rotation under load. Members restart one at a time, and no client is locked out. */
import assert from "node:assert/strict";
import { X509Certificate } from "crypto";

import { answerTo, endingTomorrow, servedTo, type Identity } from "../../../support/certificates";
import { EtcdView } from "../../../support/e2e/etcd";
import { etcdOf } from "../../../support/e2e/processes";
import { changed } from "../../../support/e2e/stack";
import { repeatDuring, waitFor } from "../../../support/shell/wait";
import type { Case } from "../case";
import { mountedOf, secretOf } from "../mounted";
import { deletePod, podInstances, podOf } from "../pods";
import { allUpdated, watched } from "../rollouts";
import { isDistrust } from "../tally";
import type { World } from "../world";

/** These cases need TLS, whatever the other cases use. */
const TLS = { replicas: 3, tls: "generated" };

/** The certificate and key that members present to each other. */
async function identityOf(world: World): Promise<Identity> {
    const data = JSON.parse(await secretOf(world, await mountedOf(world, "tls"))) as Record<string, string>;
    const text = (file: string) => Buffer.from(data[file]!, "base64").toString();
    return { cert: text("tls.crt"), key: text("tls.key") };
}

const caOf = async ({ stack }: World) => String((await stack.outputs()).caCert);

/** Converts a client URL to the same host's peer URL. */
const peerUrl = (url: string) => url.replace(/:2379$/, ":2380");

/** Asserts that every member accepts the identity as a peer. */
async function acceptedByAll({ view }: World, identity: Identity, ca: string): Promise<void> {
    for (const url of view.endpoints.map(peerUrl)) {
        assert.equal(await answerTo(identity, ca, url), "taken", `${url} rejected a peer certificate`);
    }
}

/** Every URL of the cluster that serves a certificate. */
const served = ({ view: { endpoint, endpoints } }: World) => [endpoint, ...endpoints, ...endpoints.map(peerUrl)];

/** Keeps opening verified TLS connections while `work` runs. Returns their count and their errors. */
async function newcomers(world: World, work: () => Promise<unknown>): Promise<{ count: number; wrong: string[] }> {
    const ca = await caOf(world);
    const seen = { count: 0, wrong: [] as string[] };
    await repeatDuring(work, 50, async () => {
        for (const url of served(world)) {
            await servedTo(ca, url).catch(({ code, message }: NodeJS.ErrnoException) =>
                seen.wrong.push(`${url}: ${message}${code ? `, ${code}` : ""}`),
            );
            seen.count++;
        }
    });
    return seen;
}

/** The steps of the manual's CA rotation. Each is followed by `pulumi up`. */
const STEPS: ((world: World) => Promise<void>)[] = [
    async ({ stack }) => {
        await stack.configureAt("tlsCaGenerations[0]", "1");
        await stack.configureAt("tlsCaGenerations[1]", "2");
    },
    async ({ stack }) => {
        await stack.configureAt("tlsCaGenerations[0]", "2");
        await stack.configureAt("tlsCaGenerations[1]", "1");
    },
    ({ stack }) => stack.unsetAt("tlsCaGenerations[1]"),
];

/** Runs `pulumi up` concurrently with `meanwhile`, then gives clients the new CAs. Returns the fewest Ready pods. */
async function up(world: World, meanwhile: () => Promise<void> = async () => {}): Promise<number> {
    const { fewest } = await watched(world, async () => {
        const rolling = world.stack.upped();
        await Promise.all([rolling, meanwhile()]);
    });
    await allUpdated(world);
    world.view = await EtcdView.of(world.stack);
    return fewest;
}

/** Waits until some members run the new revision and all are Ready. Returns the ordinals still on the old revision. */
async function halfWay(world: World, mounted: string): Promise<number[]> {
    return waitFor(
        "the first new pod, and all Ready",
        async () => {
            const text = await world.stack.kubectl("get", "pods", "-l", "app=etcd", "-o", "json");
            const { items } = JSON.parse(text) as {
                items: { metadata: { name: string }; spec: { volumes: { secret?: { secretName: string } }[] } }[];
            };
            const old = items.filter(({ spec }) => spec.volumes.some(({ secret }) => secret?.secretName === mounted));
            const ready = (await world.view.pods()).filter((pod) => pod.ready);
            const some = old.length > 0 && old.length < world.replicas && ready.length === world.replicas;
            return !some ? undefined : old.map(({ metadata }) => Number(metadata.name.split("-").pop()));
        },
        { limit: 300, interval: 200 },
    );
}

export const CERTIFICATES: Case[] = [
    {
        id: "39",
        title: "the members' certificate is replaced in place",
        injected:
            "its expiry set to tomorrow in the stack's state, pulumi up; continuous new connections to every port",
        settings: TLS,
        run: async (world) => {
            const { stack } = world;
            const [ca, before] = [await caOf(world), await podInstances(world)];
            const first = await servedTo(ca, world.view.endpoint);
            const { count, wrong } = await newcomers(world, async () => {
                await stack.imported(endingTomorrow(await stack.exported()));
                const renewal = await stack.upped();
                // A certificate and a Secret for the members, the same for the load's application, and the expiry dates.
                assert.equal(changed(renewal).replace, 5, renewal.text);
                for (const url of served(world)) {
                    // The kubelet updates a mounted Secret within a minute or two.
                    const another = async () => (await servedTo(ca, url)) !== first;
                    await waitFor(`the new certificate of ${url}`, another, { limit: 300, interval: 500 });
                }
            });
            assert.equal(await caOf(world), ca);
            assert.deepEqual(wrong, [], "new connections were not trusted");
            await acceptedByAll(world, await identityOf(world), ca);
            assert.equal(await podInstances(world), before, "a member was restarted");
            // A busy machine may cause timeouts, but a certificate problem never appears as one.
            const failures = world.load.failures.filter(({ reason }) => !/[Tt]imeout|timed out|leader/.test(reason));
            assert.deepEqual(failures, []);
            await world.kept();
            return `${count} new connections, all trusted`;
        },
    },
    {
        id: "39b",
        title: "the CA is renewed with the same key",
        injected:
            "its expiry set to tomorrow in the stack's state, pulumi up; continuous new connections to every port, trusting the old CA",
        settings: TLS,
        run: async (world) => {
            const { stack } = world;
            const [before, old] = [await caOf(world), await identityOf(world)];
            await stack.imported(endingTomorrow(await stack.exported(), "SelfSignedCert"));
            let fewest = 0;
            const { count, wrong } = await newcomers(world, async () => (fewest = await up(world)));
            assert.equal(fewest, world.replicas - 1, "members did not restart one at a time");
            // Some connections may reach a restarting member, but none may fail TLS verification.
            assert.deepEqual(
                wrong.filter((reason) => isDistrust({ reason })),
                [],
            );
            assert.deepEqual(world.load.failures.filter(isDistrust), []);

            const after = await caOf(world);
            const [first, second] = [new X509Certificate(before), new X509Certificate(after)];
            assert.notEqual(second.serialNumber, first.serialNumber, "the CA was not renewed");
            assert.ok(second.publicKey.equals(first.publicKey), "the CA's key has changed");
            assert.equal(second.subject, first.subject);
            for (const url of served(world)) {
                assert.equal(await servedTo(before, url), await servedTo(after, url));
            }
            await acceptedByAll(world, old, before);
            await world.kept();
            return `${count} new connections, ${wrong.length} to a member that was restarting, all trusted`;
        },
    },
    {
        id: "40",
        title: "the CA is rotated",
        injected:
            "tlsCaGenerations [1,2], [2,1], [2], each with pulumi up; a pod deleted after the new Secret exists but before the StatefulSet changes, SIGKILL to the leader's outdated etcd halfway",
        settings: TLS,
        run: async (world) => {
            const { stack } = world;
            const [oldCa, old, mounted] = [await caOf(world), await identityOf(world), await mountedOf(world, "tls")];
            await acceptedByAll(world, old, oldCa);
            // A rotation in one step is refused.
            await stack.configureAt("tlsCaGenerations[0]", "2");
            for (const refused of [await stack.preview(), await stack.up()]) {
                assert.match(refused.text, /tlsCaGenerations cannot be changed from \[1\] to \[2\]: CA 2 would sign/);
            }

            await STEPS[0]!(world);
            // Simulate an engine that died before updating the StatefulSet. A recreated pod must still match the
            // others.
            await stack.upped("--target", "**::etcd-ca-2", "--target", "**::etcd-tls*");
            assert.equal(await mountedOf(world, "tls"), mounted);
            await deletePod(world, 1);
            assert.equal(await up(world), world.replicas - 1, "members did not restart one at a time");
            const both = await caOf(world);
            assert.ok(both.startsWith(oldCa) && both.length > oldCa.length, "caCert does not hold both CAs");

            await STEPS[1]!(world);
            const between = await mountedOf(world, "tls");
            await up(world, async () => {
                const outdated = await halfWay(world, between);
                // The leader restarts last. Any other outdated member may already be terminating.
                const leader = await world.view.leader();
                assert.ok(
                    outdated.includes(leader),
                    `the leader is ${leader}, but the outdated members are ${outdated.join()}`,
                );
                process.kill(etcdOf((await podOf(world, leader)).containerId), "SIGKILL");
            });

            await STEPS[2]!(world);
            assert.equal(await up(world), world.replicas - 1, "members did not restart one at a time");
            const [newCa, own] = [await caOf(world), await identityOf(world)];
            assert.ok(!newCa.includes(oldCa.trim()) && both.endsWith(newCa), "caCert is not just the new CA");
            for (const url of served(world)) {
                await servedTo(newCa, url);
                await assert.rejects(servedTo(oldCa, url), /unable to verify|unable to get local issuer|self.signed/);
            }
            await acceptedByAll(world, own, newCa);
            for (const url of world.view.endpoints.map(peerUrl)) {
                assert.match(await answerTo(old, newCa, url), /UNKNOWN_CA/);
            }
            for (const name of [mounted, between]) {
                assert.equal(await secretOf(world, name), "", `${name} is still there`);
            }
            assert.deepEqual(
                world.load.failures.filter(isDistrust),
                [],
                "TLS verification failed between a client and a member",
            );
            await world.kept();
        },
    },
];
