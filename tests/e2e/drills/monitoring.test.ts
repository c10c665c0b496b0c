// What Prometheus and Grafana are given, beside a real Prometheus that reads the members: a Kubernetes cluster without the operator is told
// so, no alert fires while members come, go and restart, and every panel of the dashboard shows something.
import type { Dashboard } from "@grafana/grafana-foundation-sdk/dashboard";
import assert from "assert";
import * as fs from "fs";

import { changed } from "../../support/e2e/stack";
import { define, undefine } from "../../support/e2e/definitions";
import { Prometheus } from "../../support/e2e/prometheus";
import { waitFor } from "../../support/shell/wait";
import { onSharedStack } from "../../support/e2e/shared-stack";

const TYPES = ["podmonitors", "prometheusrules"].map((kind) => `${kind}.monitoring.coreos.com`);

/** Of kube-state-metrics, which does not run here. */
const ELSEWHERE = /^kube_/;
/** A busy machine is slow, and that is then rightly said. */
const OF_THE_MACHINE = /^EtcdSlow/;

describe("monitoring", () => {
    beforeEach(() => undefine(TYPES));
    after(() => undefine(TYPES));

    it("needs the operator and says so, then watches members come, go and restart without an alert", async function () {
        // Alerts take their time, and so does a busy machine.
        this.timeout(1_800_000);
        await onSharedStack(async (stack, view) => {
            const members = await view.settled(3);
            const pods = await view.pods();
            await stack.configure({ monitoring: { enabled: true }, monitoringNamespace: "monitoring" });
            const without = await stack.up();
            assert.ok(!without.ok);
            assert.match(
                without.text,
                /this Kubernetes cluster has no PodMonitor, because the Prometheus operator is not/,
            );
            assert.match(without.text, /pulumi config rm monitoring/);

            await define(process.env.TEST_PROMETHEUS_OPERATOR!, TYPES);
            const made = await stack.upped();
            assert.deepEqual(changed(made), { create: 2 }, made.text);
            assert.deepEqual(await view.pods(), pods);
            assert.deepEqual(changed(await stack.preview()), {});

            await Prometheus.with(stack, async (prometheus) => {
                const writer = view.writer();
                await stack.configure({ replicas: 5 });
                await stack.upped();
                await waitFor("five members", async () => (await prometheus.query("sum(up)"))[0]?.value === 5);
                await everyPanelHasData(prometheus, await dashboardOf(stack));

                // Members leave, and all others restart. The key stays as it is then; nobody minds.
                await stack.configure({ replicas: 3, jwtKeyGeneration: 1 });
                await stack.upped();
                assert.deepEqual(await view.settled(3), members);
                await writer.stop();
                const fired = await prometheus.query(
                    `max by (alertname) (max_over_time(ALERTS{alertstate="firing"}[1h]))`,
                );
                const names = fired.map(({ metric }) => metric.alertname!);
                assert.deepEqual(
                    names.filter((name) => !OF_THE_MACHINE.test(name)),
                    [],
                );
                await everyMetricWasThere(prometheus);
                // Nor would one later, by what removed members have left behind.
                const rules = prometheus.rules!.filter(({ alert }) => !OF_THE_MACHINE.test(alert!));
                assert.ok(rules.length > 10);
                for (const { alert, expr } of rules) {
                    await waitFor(`the end of ${alert}`, async () => {
                        assert.deepEqual(await prometheus.query(String(expr)), []);
                        return true;
                    });
                }
                if (process.env.MONITORING_CURVES) {
                    await record(prometheus, await dashboardOf(stack), process.env.MONITORING_CURVES);
                }
            });
            await stack.unset("monitoring");
            await stack.unset("monitoringNamespace");
            assert.deepEqual(changed(await stack.upped()), { delete: 3, update: 1 });
        });
    });
});

/**
 * The metrics that alerts look at are there, by these names and labels: an alert on others would be silent for ever. Some come with the first
 * member that restarts.
 */
async function everyMetricWasThere(prometheus: Prometheus): Promise<void> {
    const selectors = new Set(prometheus.rules!.flatMap(({ expr }) => String(expr).match(/\b[a-z_]+\{[^}]*\}/g) ?? []));
    const read = [...selectors].filter((selector) => !ELSEWHERE.test(selector));
    assert.ok(read.length > 10);
    for (const selector of read) {
        const series = await prometheus.query(`last_over_time(${selector}[1h])`);
        assert.notDeepEqual(series, [], selector);
    }
}

async function dashboardOf(stack: {
    name: string;
    kubectl: (...args: string[]) => Promise<string>;
}): Promise<Dashboard> {
    const selector = ["get", "configmap", "-l", "grafana_dashboard=1", "-o", "json"];
    const { items } = JSON.parse(await stack.kubectl(...selector)) as { items: { data: Record<string, string> }[] };
    const [text] = items.flatMap(({ data }) => Object.values(data));
    return JSON.parse(text!) as Dashboard;
}

interface Shown {
    title: string;
    fieldConfig: { defaults: { unit: string } };
    targets: { expr: string; legendFormat: string }[];
}
const panelsOf = ({ panels }: Dashboard) => panels as unknown as Shown[];

async function everyPanelHasData(prometheus: Prometheus, dashboard: Dashboard): Promise<void> {
    assert.ok(panelsOf(dashboard).length > 8);
    for (const { title, targets } of panelsOf(dashboard)) {
        for (const { expr } of targets) {
            const shows = async () => (await prometheus.query(expr)).some(({ value }) => Number.isFinite(value));
            await waitFor(`the panel ${title}: ${expr}`, shows);
        }
    }
}

/** What the panels show, for the picture in docs/monitoring.md. */
async function record(prometheus: Prometheus, dashboard: Dashboard, file: string): Promise<void> {
    const panels = [];
    for (const { title, fieldConfig, targets } of panelsOf(dashboard)) {
        const queries = targets.map(async ({ expr, legendFormat }) => ({
            legend: legendFormat,
            curves: await prometheus.curves(expr, 600),
        }));
        panels.push({ title, unit: fieldConfig.defaults.unit, queries: await Promise.all(queries) });
    }
    fs.writeFileSync(file, JSON.stringify(panels));
}
