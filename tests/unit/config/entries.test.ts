// An error about a map or a list names the entry and the cause, also if the cause is invisible.
import assert from "node:assert/strict";

import * as pulumi from "@pulumi/pulumi";
import { parse } from "yaml";

import type { EtcdClusterArgs } from "../../../components";
import { awaitArguments } from "../../../components/etcd-cluster/update/arguments/awaited";

const findError = async (args: unknown): Promise<string> =>
    (await awaitArguments(args as EtcdClusterArgs)).problems ?? "";

const access = (line: string): string => `clients:\n  orders:\n    access:\n      ${line}`;

describe("an annotation's value", () => {
    it("may have the format characters of emoji and of written languages", async () => {
        const flag = "\u{1f3f4}\u{e0067}\u{e0062}\u{e0073}\u{e0063}\u{e0074}\u{e007f}";
        for (const text of ["\u{1f469}\u200d\u{1f4bb}", flag, "a\u200cb", "a\u00adb", "a\u200f", "\u2067a\u2069"]) {
            const annotations = { team: text };
            const memberServices = { type: "ClusterIP", annotations };
            assert.equal(
                await findError({ podAnnotations: annotations, pvcAnnotations: annotations, memberServices }),
                "",
            );
        }
    });
});

describe("an invalid entry", () => {
    const cases: [title: string, yaml: string, expected: RegExp][] = [
        [
            "an annotation without a value",
            "podAnnotations: { a: b, team: }",
            /1 problem:\n {2}podAnnotations\.team is null\. It has no value/,
        ],
        [
            "a nested label without a value",
            "monitoring: { labels: { team: } }",
            /monitoring\.labels\.team is null\. It has no value/,
        ],
        ["a flag without a value", "etcdFlags: { log-level: }", /etcdFlags\.log-level is null\. It has no value/],
        [
            "a pod field without a value",
            "pod: { securityContext: { fsGroup: } }",
            /pod\.securityContext\.fsGroup is null\. It has no value/,
        ],
        [
            "an affinity without a value",
            "jobAffinity: { nodeAffinity: }",
            /jobAffinity\.nodeAffinity is null\. It has no value/,
        ],
        [
            "a reserved name",
            "podAnnotations: { etcd-cluster/a: b }",
            /etcd-cluster\/a" is "b"\. The prefix etcd-cluster\/ is reserved/,
        ],
        ["a control character", 'podAnnotations: { a: "b\\e" }', /podAnnotations\.a is .*control character U\+001B/],
        ["a long value", `podAnnotations: { a: ${"b".repeat(16_385)} }`, /podAnnotations\.a is .*Shorten/],
        [
            "a name that was split at a dot",
            "podAnnotations: { example: { org/a: b } }",
            /podAnnotations\.example is .*dots/,
        ],
        ["a label value", "podLabels: { a: b, team: c d }", /podLabels\.team is "c d"\. A label value/],
        ["a quantity", "resources: { limits: { cpu: much } }", /resources\.limits\.cpu is "much"/],
        ["a list item", "clientCidrs: [192.0.2.0/24, office]", /clientCidrs\.1 is "office"/],
        ["a repeated item", "imagePullSecrets: [a, b, a]", /imagePullSecrets\.2 is "a"\. .*already/],
        [
            "a no-break space after a colon",
            access("- prefix:\u00a0/orders/"),
            /access\.0 is "prefix:\\u\{a0\}\/orders\/".*no-break space \(U\+00A0\)/,
        ],
        [
            "a no-break space after a dash",
            access("-\u00a0prefix: /orders/"),
            /-\\u\{a0\}prefix" is .*name contains a no-break space/,
        ],
        [
            "a no-break space after a value",
            access("- prefix: /orders/\u00a0"),
            /prefix" is "\/orders\/\\u\{a0\}".*no-break space/,
        ],
        [
            "a zero-width space in a name",
            "nodeSelector: { di\u200bsk: ssd }",
            /di\\u\{200b\}sk.*name contains .*U\+200B/,
        ],
        ["a variation selector", "namespace: apps\ufe0f", /apps\\u\{fe0f\}.*invisible character \(U\+FE0F\)/],
    ];
    for (const [title, yaml, expected] of cases) {
        it(`is named with its cause: ${title}`, async () => assert.match(await findError(parse(yaml)), expected));
    }

    it("does not show a secret value", async () => {
        const error = await findError({ podLabels: pulumi.secret({ team: "hush\u00a0hush" }) });
        assert.match(error, /podLabels\.team is "\(not shown\)"/);
        assert.doesNotMatch(error, /hush|00A0/);
    });
});
