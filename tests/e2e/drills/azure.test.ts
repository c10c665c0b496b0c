// Backups to Azure Blob Storage, against the Azurite emulator on the cluster's node.
import assert from "node:assert/strict";
import { spawn, type ChildProcess } from "child_process";
import { randomBytes } from "crypto";
import * as fs from "fs";
import * as path from "path";

import { must } from "../../../tools/support/run";
import { NODE_ADDRESS } from "../../../tools/dev-cluster/kubernetes/network";
import { EtcdStack } from "../../support/e2e/stack";
import { waitFor } from "../../support/shell/wait";

const PORT = 10000;
const ACCOUNT = "acme";
const CONTAINER = "backups";
const SERVICE = `http://${NODE_ADDRESS}:${PORT}/${ACCOUNT}`;

describe("Azure Blob Storage", () => {
    const key = randomBytes(64).toString("base64");
    const directory = fs.mkdtempSync(path.join(process.env.TEST_WORK!, "azure-"));
    const log = path.join(directory, "log");
    const env = {
        PATH: process.env.PATH,
        RCLONE_CONFIG_STORE_TYPE: "azureblob",
        RCLONE_CONFIG_STORE_ACCOUNT: ACCOUNT,
        RCLONE_CONFIG_STORE_KEY: key,
        RCLONE_CONFIG_STORE_ENDPOINT: SERVICE,
    };
    const rclone = (...args: string[]) => must(["rclone", "--config", "", ...args], { env, timeout: 60_000 });
    const listen = ["--blobHost", NODE_ADDRESS, "--blobPort", String(PORT)];
    const options = ["--location", directory, "--skipApiVersionCheck", "--disableTelemetry"];
    let server: ChildProcess | undefined;

    // Start the emulator in a hook: a run that filters this test out would never stop it otherwise.
    before(() => {
        const output = fs.openSync(log, "a");
        server = spawn(process.env.TEST_AZURITE!, [...listen, ...options], {
            env: { PATH: process.env.PATH, AZURITE_ACCOUNTS: `${ACCOUNT}:${key}` },
            stdio: ["ignore", output, output],
        });
    });
    after(() => server?.kill("SIGKILL"));

    it("stores a verified backup and its manifest", async () => {
        const makeContainer = () => rclone("copyto", __filename, `store:${CONTAINER}/first`).then(() => true);
        await waitFor("the container", makeContainer, {
            limit: 120,
            interval: 1000,
            report: () => fs.readFileSync(log, "utf8"),
        });
        await EtcdStack.with({ replicas: 1 }, async (stack) => {
            await stack.kubectl("create", "secret", "generic", "azure", `--from-literal=account-key=${key}`);
            const azure = {
                container: CONTAINER,
                account: ACCOUNT,
                secret: "azure",
                endpoint: SERVICE,
                prefix: "etcd",
            };
            await stack.configureAll({ backup: { schedule: "0 0 1 1 *", azure } });
            await stack.upped();
            await stack.kubectl("create", "job", "now", `--from=cronjob/${stack.name}-backup`);
            await stack.kubectl("wait", "--for=condition=complete", "--timeout=600s", "job/now");
            const listed = await rclone("lsf", "--recursive", "--files-only", `store:${CONTAINER}`);
            assert.match(listed, new RegExp(`^etcd/${stack.name}/[0-9a-f]+/[^/]+\\.db\\.gz$`, "m"));
            assert.match(listed, /\.json$/m);
        });
    });
});
