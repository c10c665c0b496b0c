// Whether a client loses permissions, as the preview announces it and the rollout decides it.
import assert from "node:assert/strict";

import type { EtcdClient } from "../../../components";
import { findNarrowed } from "../../../components/etcd-cluster/resources/clients/narrowing";
import { withClientDefaults, type Client } from "../../../components/etcd-cluster/settings/formats/clients";
import { Shell } from "../../support/shell/functions";

type Access = NonNullable<EtcdClient["access"]>;

const range = (key: string, rangeEnd: string) => ({ key, rangeEnd });
const CASES: [title: string, before: Access, after: Access, isNarrowed: boolean][] = [
    ["the same prefix", [{ prefix: "/a/" }], [{ prefix: "/a/" }], false],
    ["a first prefix", [], [{ prefix: "/a/" }], false],
    ["no prefix left", [{ prefix: "/a/" }], [], true],
    ["a further prefix", [{ prefix: "/a/" }], [{ prefix: "/b/" }, { prefix: "/a/" }], false],
    ["one prefix less", [{ prefix: "/b/" }, { prefix: "/a/" }], [{ prefix: "/a/" }], true],
    ["a shorter prefix", [{ prefix: "/a/b/" }], [{ prefix: "/a/" }], false],
    ["a longer prefix", [{ prefix: "/a/" }], [{ prefix: "/a/b/" }], true],
    ["all keys", [{ prefix: "~" }, { key: "!" }], [{ prefix: "" }], false],
    ["no longer all keys", [{ prefix: "" }], [range("!", "~")], true],
    ["a key that becomes a prefix", [{ key: "/a" }], [{ prefix: "/a" }], false],
    ["a prefix that becomes a key", [{ prefix: "/a" }], [{ key: "/a" }], true],
    ["a key at the end of the range", [{ key: "c" }], [range("a", "c")], true],
    ["a range in two halves", [range("a", "e")], [range("c", "e"), range("a", "c")], false],
    ["a range with a gap", [range("a", "e")], [range("a", "b"), range("c", "e")], true],
    ["keys whose hex looks like a number", [range("10", "2")], [range("1", "3")], false],
    ["read that becomes readwrite", [{ key: "a", rights: "read" }], [{ key: "a" }], false],
    ["readwrite that becomes read", [{ key: "a" }], [{ key: "a", rights: "read" }], true],
    ["readwrite that becomes write", [{ key: "a" }], [{ key: "a", rights: "write" }], true],
    [
        "readwrite from two grants",
        [{ key: "a" }],
        [
            { prefix: "", rights: "read" },
            { key: "a", rights: "write" },
        ],
        false,
    ],
];

const clientsOf = (client: EtcdClient): Client[] => withClientDefaults({ app: client } as never);

function linesOf(access: Access): string {
    const { grants } = clientsOf({ access })[0]!;
    return grants.map(({ rights, key, end }) => `${rights} ${btoa(key)} ${end ? btoa(end) : "-"}\n`).join("");
}

describe("a client's permissions", () => {
    for (const [title, before, after, isNarrowed] of CASES) {
        it(`are ${isNarrowed ? "" : "not "}narrowed by ${title}`, () => {
            const narrowed = findNarrowed(clientsOf({ access: before }), clientsOf({ access: after }));
            assert.deepEqual(narrowed, isNarrowed ? ["app"] : []);
            const code = `cd "$STATE_DIR"; printf '${linesOf(before)}' >old; printf '${linesOf(after)}' >new; grants_cover new old`;
            assert.equal(new Shell(["rollout/grants"]).succeeds(code), !isNarrowed);
        });
    }
});
