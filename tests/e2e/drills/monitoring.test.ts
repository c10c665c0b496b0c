// Monitoring against a real Prometheus. A missing Prometheus operator is reported, no alert fires while members join,
// leave and restart, and every dashboard panel has data.
import type { Dashboard } from "@grafana/grafana-foundation-sdk/dashboard";
import assert from "node:assert/strict";
import * as fs from "fs";

import { changed } from "../../support/e2e/stack";
import { define, PROMETHEUS_TYPES, undefine } from "../../support/e2e/definitions";
import { Prometheus } from "../../support/e2e/prometheus";
import { waitFor } from "../../support/shell/wait";
import { onSharedStack } from "../../support/e2e/shared-stack";

/** Metrics from kube-state-metrics and the kubelet, which this Prometheus does not scrape. */
const ELSEWHERE = /^kube(let)?_/;
/** Alerts that may correctly fire on a busy test machine. */
const SLOW_MACHINE_ALERTS = /^EtcdSlow/;
/** Without kube-state-metrics, this alert cannot tell that scaling gave these pods a new member ID. */
const SCALED = /^EtcdMemberReplaced .*-[34]$/;

describe("monitoring", () => {
    beforeEach(() => undefine(PROMETHEUS_TYPES));
    after(() => undefine(PROMETHEUS_TYPES));

    it("reports a missing operator, and fires no alert while members join, leave and restart", async function () {
        // Alerts are slow to evaluate, especially on a busy machine.
        this.timeout(1_800_000);
        await onSharedStack(async (stack, view) => {
            const members = await view.settled(3);
            const pods = await view.pods();
            await stack.configure({ monitoring: { enabled: true }, monitoringNamespace: "monitoring" });
            const without = await stack.up();
            assert.ok(!without.ok);
            assert.match(without.text, /podmonitors.monitoring.coreos.com does not exist. Install the Prometheus/);
            assert.match(without.text, /pulumi config rm monitoring/);

            await define(process.env.TEST_PROMETHEUS_OPERATOR!, PROMETHEUS_TYPES);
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

                // Two members leave and the others restart. The new token key can stay for later tests of the shared
                // stack.
                await stack.configure({ replicas: 3, jwtKeyGeneration: 1 });
                await stack.upped();
                assert.deepEqual(await view.settled(3), members);
                await writer.stop();
                const fired = await prometheus.query(`max_over_time(ALERTS{alertstate="firing"}[1h])`);
                const names = fired.map(({ metric }) => `${metric.alertname} ${metric.pod}`);
                assert.deepEqual(
                    names.filter((name) => !SLOW_MACHINE_ALERTS.test(name) && !SCALED.test(name)),
                    [],
                );
                await everyMetricWasThere(prometheus);
                // No alert may fire later either, because of series that the removed members left behind.
                const rules = prometheus.rules!.filter(({ alert }) => !SLOW_MACHINE_ALERTS.test(alert!));
                assert.ok(rules.length > 10);
                for (const { alert, expr } of rules) {
                    await waitFor(`${alert} to clear`, async () => {
                        const active = await prometheus.query(String(expr));
                        assert.deepEqual(
                            active.filter(({ metric }) => !SCALED.test(`${alert} ${metric.pod}`)),
                            [],
                        );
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
 * Asserts that every metric selector in the alerts matches a series, because an alert with a wrong name or label never
 * fires. Some series appear only after a member has restarted.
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

/** Records the panels' data, for the picture in docs/monitoring.md. */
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
