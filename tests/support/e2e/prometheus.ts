// Runs Debian's Prometheus, configured as the Prometheus operator would configure it. That build has no Kubernetes
// discovery, so this file resolves the PodMonitor's targets and adds the operator's labels (see its
// pkg/prometheus/promcfg.go).
import type { IPodMonitor } from "@kubernetes-models/prometheus-operator/monitoring.coreos.com/v1/PodMonitor";
import type { IPrometheusRule } from "@kubernetes-models/prometheus-operator/monitoring.coreos.com/v1/PrometheusRule";
import { spawn, type ChildProcess } from "child_process";
import * as fs from "fs";
import * as os from "os";
import * as path from "path";

import type { EtcdStack } from "./stack";
import { sleep, waitFor } from "../shell/wait";

const PORT = 19_090;
/** A short interval keeps the tests short. */
const INTERVAL = "3s";
/** Replaces Grafana's rate interval and the alerts' five-minute range. */
const SPAN = "30s";

export interface Sample {
    metric: Record<string, string>;
    value: number;
}

export interface Curve {
    metric: Record<string, string>;
    /** Pairs of a Unix time in seconds and a value. */
    values: [number, number][];
}

export class Prometheus {
    private readonly directory = fs.mkdtempSync(path.join(os.tmpdir(), "prometheus-"));
    private process: ChildProcess | undefined;
    private log = "";
    private over = false;

    private constructor(readonly rules: NonNullable<IPrometheusRule["spec"]["groups"]>[number]["rules"]) {}

    /** Scrapes the stack's members and evaluates its alerts while `work` runs. */
    static async with(stack: EtcdStack, work: (prometheus: Prometheus) => Promise<void>): Promise<void> {
        const object = async (kind: string) =>
            JSON.parse(await stack.kubectl("get", kind, stack.name, "-o", "json")) as unknown;
        const monitor = (await object("podmonitors.monitoring.coreos.com")) as IPodMonitor;
        const { spec } = (await object("prometheusrules.monitoring.coreos.com")) as IPrometheusRule;
        const prometheus = new Prometheus(spec.groups![0]!.rules);
        const found = prometheus.discover(monitor, stack);
        try {
            await prometheus.start(spec);
            await work(prometheus);
        } finally {
            prometheus.over = true;
            await found;
            prometheus.process?.kill("SIGKILL");
            fs.rmSync(prometheus.directory, { recursive: true, force: true });
        }
    }

    /** Keeps the target list up to date. */
    private async discover(monitor: IPodMonitor, stack: EtcdStack): Promise<void> {
        while (!this.over) {
            // Keep the previous targets if the API server does not answer.
            await targetsOf(monitor, stack).then(
                (targets) => this.write("targets.json", targets),
                () => {},
            );
            await sleep(2000);
        }
    }

    /** Writes atomically, because Prometheus may read the file at any time. */
    private write(name: string, content: object): void {
        const file = path.join(this.directory, name);
        fs.writeFileSync(`${file}.new`, JSON.stringify(content));
        fs.renameSync(`${file}.new`, file);
    }

    private async start(rules: object): Promise<void> {
        this.write("prometheus.yaml", configuration);
        this.write("rules.yaml", rules);
        const args = [
            `--config.file=${path.join(this.directory, "prometheus.yaml")}`,
            `--storage.tsdb.path=${path.join(this.directory, "data")}`,
            `--web.listen-address=127.0.0.1:${PORT}`,
        ];
        this.process = spawn("prometheus", args, { stdio: ["ignore", "ignore", "pipe"] });
        this.process.stderr!.on("data", (text: Buffer) => (this.log += text.toString()));
        await waitFor("Prometheus", async () => (await fetch(`http://127.0.0.1:${PORT}/-/ready`)).ok, {
            report: () => this.log,
        });
    }

    /** Runs an instant query. */
    async query(expr: string): Promise<Sample[]> {
        const result = (await this.ask("query", { query: brief(expr) })) as {
            metric: Record<string, string>;
            value: [number, string];
        }[];
        return result.map(({ metric, value }) => ({ metric, value: Number(value[1]) }));
    }

    /** Runs a range query over the last `seconds`. */
    async curves(expr: string, seconds: number): Promise<Curve[]> {
        const end = Date.now() / 1000;
        const range = { start: String(end - seconds), end: String(end), step: INTERVAL };
        const result = (await this.ask("query_range", { query: brief(expr), ...range })) as {
            metric: Record<string, string>;
            values: [number, string][];
        }[];
        return result.map(({ metric, values }) => ({
            metric,
            values: values.map(([time, value]) => [time, Number(value)]),
        }));
    }

    private async ask(what: string, parameters: Record<string, string>): Promise<unknown> {
        const url = `http://127.0.0.1:${PORT}/api/v1/${what}?${String(new URLSearchParams(parameters))}`;
        const answer = (await (await fetch(url)).json()) as {
            status: string;
            error?: string;
            data: { result: unknown };
        };
        if (answer.status !== "success") {
            throw new Error(`${parameters.query}: ${answer.error}`);
        }
        return answer.data.result;
    }
}

/** Shortens the ranges in an expression, because there are only a few minutes of data. */
const brief = (expr: string) => expr.replace(/\[(5m|\$__rate_interval)\]/g, `[${SPAN}]`);

const configuration = {
    global: { scrape_interval: INTERVAL, evaluation_interval: INTERVAL },
    rule_files: ["rules.yaml"],
    scrape_configs: [{ job_name: "members", file_sd_configs: [{ files: ["targets.json"] }] }],
};

interface Pod {
    metadata: { name: string; labels: Record<string, string> };
    spec: { containers: { name: string; ports?: { name?: string; containerPort: number }[] }[] };
    status: { phase: string; podIP?: string };
}

/** A PodMonitor's targets: pods that match its labels, have an IP address and have not terminated, Ready or not. */
async function targetsOf({ spec }: IPodMonitor, stack: EtcdStack): Promise<object[]> {
    const [endpoint] = spec.podMetricsEndpoints!;
    const selector = Object.entries(spec.selector.matchLabels!).map(([name, value]) => `${name}=${value}`);
    const pods = JSON.parse(await stack.kubectl("get", "pods", "-l", selector.join(), "-o", "json")) as {
        items: Pod[];
    };
    const alive = pods.items.filter(({ status }) => status.podIP && !/^(Failed|Succeeded)$/.test(status.phase));
    return alive.flatMap(({ metadata, spec: { containers }, status }) =>
        containers.flatMap(({ name: container, ports = [] }) =>
            ports
                .filter(({ name }) => name === endpoint!.port)
                .map(({ containerPort }) => ({
                    targets: [`${status.podIP}:${containerPort}`],
                    labels: {
                        namespace: stack.namespace,
                        pod: metadata.name,
                        container,
                        job: metadata.labels[spec.jobLabel!],
                        endpoint: endpoint!.port,
                    },
                })),
        ),
    );
}
