/** A Pulumi stack in a temporary directory. It shares only the downloaded providers with the user's stacks. */
import { randomBytes } from "crypto";
import * as fs from "fs";
import * as os from "os";
import * as path from "path";

import { LocalWorkspace, type Stack, type UpOptions } from "@pulumi/pulumi/automation";

import { EtcdCluster, type EtcdClusterArgs } from "../../../components";
import type { Selection } from "../../cluster/cluster";
import { logOnce } from "../../terminal/output";

/** These variables would select the user's own stack, configuration file or secrets. */
const USERS_STACK = /^PULUMI_(STACK|CONFIG.*|OPTION_.*)$/;

/** The provider warns about each pod of a Job that is starting. The Job itself reports any wait that lasts. */
const STARTING = /containers with (incomplete|unready) status|PodInitializing/;

export class ThrowawayStack {
    private readonly report = logOnce();

    private constructor(
        private readonly stack: Stack,
        private readonly signal: AbortSignal,
    ) {}

    static async create({ kubeconfig, context, namespace }: Selection, signal: AbortSignal): Promise<ThrowawayStack> {
        const workDir = fs.mkdtempSync(path.join(os.tmpdir(), "etcd-check-"));
        process.once("exit", () => fs.rmSync(workDir, { recursive: true, force: true, maxRetries: 3 }));
        for (const name of Object.keys(process.env).filter((each) => USERS_STACK.test(each))) {
            delete process.env[name];
        }
        // Pulumi runs in another directory, so paths must be absolute.
        const files = (kubeconfig ?? process.env.KUBECONFIG)?.split(path.delimiter).filter(Boolean);
        if (files) {
            process.env.KUBECONFIG = files.map((file) => path.resolve(file)).join(path.delimiter);
        }
        const envVars = {
            PULUMI_BACKEND_URL: "file://.",
            PULUMI_CONFIG_PASSPHRASE: randomBytes(32).toString("hex"),
            PULUMI_SKIP_UPDATE_CHECK: "true",
        };
        const identity = { projectName: "etcd-check", stackName: namespace!, program: async () => {} };
        const stack = await LocalWorkspace.createStack(identity, { workDir, envVars }).catch((error: Error) => {
            throw error.message.includes("ENOENT") ? new Error(NO_PULUMI) : error;
        });
        await stack.setConfig("kubernetes:context", { value: context! });
        return new ThrowawayStack(stack, signal);
    }

    get version(): string {
        return this.stack.workspace.pulumiVersion;
    }

    /** Previews and updates, as `pulumi up` does. Reports Pulumi's warnings as progress, and throws its errors. */
    async up(args: EtcdClusterArgs): Promise<void> {
        const errors = new Set<string>();
        const options: UpOptions = {
            program: async () => void new EtcdCluster("etcd", args),
            color: "never",
            signal: this.signal,
            onEvent: ({ diagnosticEvent: { severity, message } = {} }) => {
                if (severity === "error") {
                    errors.add(message!.trim());
                } else if (severity === "warning" && !STARTING.test(message!) && !this.signal.aborted) {
                    this.report(message!.trim());
                }
            },
        };
        for (const command of ["preview", "up"] as const) {
            this.signal.throwIfAborted();
            await this.stack[command](options).catch((error: Error) => {
                throw new Error(
                    errors.size > 0 ? [...errors].join("\n") : `pulumi ${command} failed: ${extractPulumiError(error)}`,
                );
            });
        }
    }

    /** Removes Pulumi's records of the stack outside the temporary directory. */
    async forget(): Promise<void> {
        // An interrupted update may still hold the lock.
        await this.stack.workspace.removeStack(this.stack.name, { force: true }).catch(() => {});
    }
}

/** The Automation API's message repeats the command and its whole output. */
const extractPulumiError = ({ message }: Error): string => /^error: (.*)/m.exec(message)?.[1] ?? message;

const NO_PULUMI = "pulumi is not on PATH; install it (https://www.pulumi.com/docs/install/)";
