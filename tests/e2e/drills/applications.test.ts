// An application keeps writing while members start to require client certificates and its credentials are rotated, in
// the order that docs/clients.md gives.
import assert from "node:assert/strict";
import * as fs from "fs";
import * as path from "path";

import { collect } from "../../../tools/support/run";
import { mountSecret } from "../../support/e2e/application-secret";
import { EtcdStack } from "../../support/e2e/stack";
import { sleep } from "../../support/shell/wait";

const CLIENT = "orders";

/** Writes continuously with etcdctl, like a pod that mounts the Secret. */
class Application {
    written = 0;
    readonly failures: string[] = [];
    private running = true;
    private readonly loop = this.run();

    constructor(private readonly directory: string) {}

    async stop(): Promise<void> {
        this.running = false;
        await this.loop;
    }

    /** Returns OK or etcdctl's error for one write. `shows` says whether to present the client certificate. */
    async write(shows = true): Promise<string> {
        const file = (name: string) => path.join(this.directory, name);
        const text = (name: string) => fs.readFileSync(file(name), "utf8");
        const env = {
            PATH: process.env.PATH,
            ETCDCTL_ENDPOINTS: text("endpoints"),
            ETCDCTL_USER: text("username"),
            ETCDCTL_PASSWORD: text("password"),
            ETCDCTL_CACERT: file("ca.crt"),
            ...(shows && { ETCDCTL_CERT: file("tls.crt"), ETCDCTL_KEY: file("tls.key") }),
        };
        const { stdout, stderr } = await collect(["etcdctl", "put", "/orders/1", String(this.written)], { env });
        // etcdctl also warns about retries that succeed, as when a lagging member does not know a new token yet.
        return stdout.trim() || stderr.trim();
    }

    private async run(): Promise<void> {
        await Promise.resolve();
        while (this.running) {
            // etcd fails the logins that are under way when the leadership moves, and etcdctl does not repeat them.
            const first = await this.write();
            const answer = first.endsWith("etcdserver: leader changed") ? await this.write() : first;
            if (answer === "OK") {
                this.written++;
            } else {
                this.failures.push(`${new Date().toISOString()} ${answer}`);
            }
            await sleep(200);
        }
    }
}

describe("an application", () => {
    it("keeps working while client certificates become required and its credentials are rotated", async function () {
        this.timeout(1_800_000);
        const clients = { [CLIENT]: { access: [{ prefix: "/orders/" }] } };
        await EtcdStack.with({ replicas: 3, clients }, async (stack) => {
            await stack.upped();
            const directory = fs.mkdtempSync(path.join(process.env.TEST_WORK!, "application-"));
            const mount = () => mountSecret(stack, CLIENT, directory);
            await mount();
            const application = new Application(directory);
            const keepsWriting = async (what: string, step: () => Promise<unknown>) => {
                const { written } = application;
                await step();
                assert.deepEqual(application.failures, [], `${what}:\n${application.failures.join("\n")}`);
                assert.ok(application.written > written + 5, `nothing was written: ${what}`);
            };
            try {
                assert.equal(await application.write(false), "OK");
                await keepsWriting("members require certificates", async () => {
                    await stack.configure({ tlsClientAuth: "true" });
                    await stack.upped();
                });
                assert.notEqual(await application.write(false), "OK", "no certificate is required");

                const before = fs.readFileSync(path.join(directory, "username"), "utf8");
                const generations =
                    (...numbers: number[]) =>
                    async () => {
                        await stack.unsetAt(`clients.${CLIENT}.generations`).catch(() => undefined);
                        await stack.configureAll({ clients: { [CLIENT]: { generations: numbers } } });
                        await stack.upped();
                    };
                await keepsWriting("a second login is added", generations(2, 1));
                await keepsWriting("the application switches to the second login", async () => {
                    await mount();
                    await sleep(3000);
                });
                assert.notEqual(fs.readFileSync(path.join(directory, "username"), "utf8"), before);
                await keepsWriting("the first login is removed", generations(2));
            } finally {
                await application.stop();
            }
        });
    });
});
