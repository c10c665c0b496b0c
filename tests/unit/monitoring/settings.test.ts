// The effects of monitoring.interval, alertLabels and disabledAlerts, and the errors for their invalid values.
import assert from "node:assert/strict";

import * as pulumi from "@pulumi/pulumi";

import type { EtcdClusterArgs } from "../../../components";
import { ALERT_NAMES, MAX_SCRAPE_INTERVAL } from "../../../components/etcd-cluster/settings/formats/alerts";
import { millisecondsIn } from "../../../components/etcd-cluster/settings/values/durations";
import { awaitArguments } from "../../../components/etcd-cluster/update/arguments/awaited";
import { registerCluster, rolloutTrigger } from "../../support/unit/component";

interface Rule {
    alert: string;
    expr: string;
    for: string;
    labels: Record<string, string>;
}

/** Arguments with which every alert exists. */
const argsWith = (monitoring: object): EtcdClusterArgs => ({
    monitoring: { enabled: true, ...monitoring },
    monitoringNamespace: "monitoring",
    defragmentation: "@hourly",
    backup: { schedule: "0 * * * *", recoveryWindow: "7d", gcs: { bucket: "backups" } },
});

async function render(monitoring: object) {
    const [, registered] = await registerCluster(argsWith(monitoring));
    const specsOf = <T>(kind: string) =>
        registered.filter(({ type }) => type.endsWith(`:${kind}`)).map(({ inputs }) => inputs.spec as T);
    const monitors = specsOf<{ podMetricsEndpoints: { interval?: string }[] }>("PodMonitor");
    const { inputs } = registered.find(({ name }) => name === "etcd-dashboard")!;
    const { panels } = JSON.parse(Object.values(inputs.data as Record<string, string>)[0]!) as {
        panels: { targets: { interval?: string }[] }[];
    };
    return {
        intervals: monitors.map(({ podMetricsEndpoints }) => podMetricsEndpoints[0]!.interval),
        steps: [...new Set(panels.flatMap(({ targets }) => targets.map(({ interval }) => interval)))],
        rules: specsOf<{ groups: { rules: Rule[] }[] }>("PrometheusRule")[0]!.groups[0]!.rules,
    };
}

const namesOf = (rules: Rule[]) => [...new Set(rules.map(({ alert }) => alert))].sort();

describe("monitoring.interval", () => {
    for (const [given, interval] of [
        [undefined, undefined],
        ["45s", "45s"],
        [" 60 seconds", "1m"],
        ["0.5m", "30s"],
    ]) {
        it(`${given} reaches every PodMonitor as ${interval}, and the dashboard allows for it`, async () => {
            const { intervals, steps } = await render({ interval: given });
            assert.deepEqual([intervals, steps], [[interval, interval, interval], [interval && "1m"]]);
        });
    }

    it("leaves four samples in every range, and two intervals in every wait", async () => {
        const interval = millisecondsIn(MAX_SCRAPE_INTERVAL);
        for (const rule of (await render({})).rules) {
            for (const [, range] of rule.expr.matchAll(/\[(\d+[a-z])\]/g)) {
                assert.ok(millisecondsIn(range!) >= 4 * interval, rule.alert);
            }
            assert.ok(rule.for === "0m" || millisecondsIn(rule.for) >= 2 * interval, rule.alert);
        }
    });
});

describe("monitoring.alertLabels", () => {
    it("are on every alert, as text", async () => {
        const { rules } = await render({ alertLabels: { channel: '#db: "$a"', tier: 1, team: pulumi.output(" a ") } });
        for (const { labels } of rules) {
            const { severity } = labels;
            const own = { severity, namespace: "default", job: "infra-etcd-cluster" };
            assert.deepEqual(labels, { ...own, channel: '#db: "$a"', tier: "1", team: "a" });
        }
    });
});

describe("monitoring.disabledAlerts", () => {
    it("knows exactly the alerts that exist", async () => {
        assert.deepEqual(namesOf((await render({})).rules), [...ALERT_NAMES]);
    });

    it("leaves out both severities of an alert, in any ordinary spelling", async () => {
        const rest = ALERT_NAMES.filter((name) => name !== "EtcdQuotaLow" && name !== "EtcdSlowPeers");
        for (const disabledAlerts of [
            ["EtcdQuotaLow", pulumi.output("EtcdSlowPeers")],
            "etcdQuotaLow, EtcdSlowPeers",
        ]) {
            assert.deepEqual(namesOf((await render({ disabledAlerts })).rules), rest);
        }
    });
});

describe("the settings for alerts", () => {
    it("start no rollout", async () => {
        const all = { interval: "1m", alertLabels: { team: "a" }, disabledAlerts: ["EtcdSlowPeers"] };
        assert.equal(await rolloutTrigger(argsWith(all)), await rolloutTrigger(argsWith({})));
    });

    const INVALID: [monitoring: object, error: RegExp][] = [
        [{ interval: "61s" }, /monitoring.interval is "61s"; allowed: a duration from 5s to 1m.*fewer samples/],
        [{ interval: "0s" }, /monitoring.interval is "0s"/],
        [{ interval: 30 }, /monitoring.interval is 30.*30s/],
        [{ disabledAlerts: ["EtcdSlowPeer", "NoLeader"] }, /did you mean EtcdSlowPeers\?.*did you mean EtcdNoLeader\?/],
        [{ disabledAlerts: "EtcdNoLeader, Typo" }, /disabledAlerts is .*There is no alert Typo\. See/],
        [{ disabledAlerts: "etcdslowpeers, Typo" }, /^(?![^]*no alert etcdslowpeers)[^]*There is no alert Typo\./],
        [{ disabledAlerts: [pulumi.output("Typo")] }, /There is no alert Typo\./],
        [{ disabledAlerts: { EtcdNoLeader: true } }, /takes a list of alert names/],
        [{ alertLabels: { severity: "page" } }, /alertLabels.severity is "page". The alerts set this label/],
        [{ alertLabels: { "example.org/team": "a", __a: "b" } }, /2 problems[^]*The name is invalid/],
        [{ alertLabels: { team: "{{ a" } }, /alertLabels.team .*Remove \{\{/],
        [{ alertLabels: { team: "" } }, /It has no value/],
        [{ alertLabels: { team: "a\nb" } }, /one line/],
    ];
    for (const [monitoring, error] of INVALID) {
        it(`are refused with ${error.source}`, async () => {
            assert.match((await awaitArguments(argsWith(monitoring))).problems ?? "", error);
        });
    }
});
