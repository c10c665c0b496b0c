// Which certificate `status` and `doctor` name, and what they say about an automatic replacement.
import assert from "node:assert/strict";

import { findFirstExpiry } from "../../../cli/cluster/certificates";
import { findReplacement } from "../../../cli/cluster/replacement";
import type { View } from "../../../cli/cluster/view";
import { diagnose } from "../../../cli/diagnosis/diagnose";
import { parseExpiries, type ClusterState } from "../../../components/etcd-cluster/for-cli";
import { PUBLISHED_SETTINGS } from "../../../components/etcd-cluster/names";
import { TestCa } from "../../support/shell/tls";
import { member, view } from "../../support/unit/cli-view";

const DAY = 86_400_000;

function publishing(days: Record<string, number>) {
    const ends = Object.entries(days).map(([certificate, day]) => [certificate, new Date(day * DAY)]);
    const data = { expiries: JSON.stringify(Object.fromEntries(ends)) };
    const healthy = view([0, 1, 2].map((ordinal) => member(ordinal)));
    return {
        ...healthy,
        objects: [...healthy.objects, { kind: "ConfigMap", metadata: { name: "db-certificates" }, data }],
    };
}

describe("the certificate that expires first", () => {
    const found = (days: Record<string, number>, day: number) =>
        diagnose(publishing(days), [], new Date(day * DAY)).find(({ id }) => id.startsWith("certificate"));

    it("may be a client's or the CA", () => {
        const days = { "the members' certificate": 900, "the certificate of client orders": 100, "the CA": 200 };
        assert.equal(found(days, 69), undefined);
        assert.equal(found(days, 80)!.problem, "The certificate of client orders expires in 20 days.");
        assert.equal(found(days, 101)!.id, "certificate-expired");
        assert.match(found({ ...days, "the CA": 90 }, 80)!.problem, /^The CA expires/);
    });

    it("is reported only once pulumi up would renew it", () => {
        const members = [member(0, { certificateBegins: new Date(0), certificateEnds: new Date(30 * DAY) })];
        const reading = { ...publishing({ "the certificate of client orders": 30 }), members };
        const on = (day: number) => diagnose(reading, [], new Date(day * DAY))[0]?.id;
        assert.deepEqual([on(1), on(15), on(16)], [undefined, undefined, "certificate-expires"]);
    });

    it("is the previous copy of the CA only until that has expired", () => {
        const days = { "the CA": 3000, "the previous copy of the CA": 100 };
        assert.equal(found(days, 80)!.next, "pulumi stack output caCert");
        assert.equal(findFirstExpiry(publishing(days), new Date(101 * DAY))!.certificate, "the CA");
    });

    it("is taken from the CA that signed the members' certificate, not from another in the bundle", async () => {
        const [own, other] = [await TestCa.make("own"), await TestCa.make("other")];
        const files = await own.sign({ commonName: "a", dnsNames: [], ipAddresses: [], hours: 48 });
        const { certificateEnds, caEnds } = parseExpiries(`${files["tls.crt"]}\n${other.pem}\n${own.pem}`);
        assert.equal(Math.round((+certificateEnds! - +caEnds!) / DAY), 1);
        assert.equal(parseExpiries(`${files["tls.crt"]}\n${other.pem}`).caEnds, undefined);
    });
});

describe("a short-lived certificate from cert-manager", () => {
    const MINUTE = 60_000;
    const lasting = (minutes: number) => ({
        certificateBegins: new Date(0),
        certificateEnds: new Date(minutes * MINUTE),
    });
    const rollout = {
        kind: "Job",
        metadata: { name: "db-rollout", annotations: { [PUBLISHED_SETTINGS]: '{"tls":"cert-manager"}' } },
    };
    const foundAt = (reading: View, minute: number) =>
        diagnose(reading, [], new Date(minute * MINUTE)).find(({ id }) => id.startsWith("certificate"));

    it("is reported once its renewal is overdue, with a command that shows why", () => {
        const reading = view([member(0, lasting(60))], { objects: [rollout] });
        assert.equal(foundAt(reading, 43), undefined, "the kubelet has not mounted the new one yet");
        for (const minute of [46, 61]) {
            assert.match(foundAt(reading, minute)!.next, /describe certificates.cert-manager.io/);
        }
    });

    it("is judged by its own lifetime while another member still has the previous one", () => {
        assert.equal(foundAt(view([member(0, lasting(500_000)), member(1, lasting(60))]), 1), undefined);
    });

    it("is not due at half its life, although a migration still has generated certificates", () => {
        const reading = { ...publishing({ "the CA": 3000 }), members: [member(0, lasting(60))] };
        assert.equal(foundAt(reading, 35), undefined);
    });
});

describe("an automatic replacement", () => {
    const textOf = (state: ClusterState, objects = [{ kind: "CronJob", metadata: { name: "db-repair" } }]) =>
        findReplacement({ ...view([], { state }), objects }, 700_000)?.text;

    it("is described by what its Job recorded last, while the CronJob exists", () => {
        const replaced = "done 1 uid 100";
        assert.equal(textOf({ replaced }), "db-1 was given a new volume 10 min ago");
        assert.match(textOf({ replaced: "begun 1 uid 100" })!, /began 10 min ago, and it does not serve yet/);
        assert.match(textOf({ replaced, replacement: "waiting 2 e 300 900" })!, /^db-2 .* in about 10 min$/);
        assert.equal(textOf({ replacement: "blocked 2 rollout it runs" }), "db-2 is not replaced: it runs");
        assert.deepEqual([textOf({}), textOf({ replaced }, [])], [undefined, undefined]);
    });
});
