// The host names and addresses in the members' certificate.
import assert from "node:assert/strict";

import type { EtcdClusterArgs } from "../../../components";
import { certificateNames } from "../../../components/etcd-cluster/resources/tls/subject-alternative-names";
import { optionsOf } from "../../support/unit/options";

const namesOf = (args: EtcdClusterArgs = {}) =>
    certificateNames(optionsOf({ name: "db", namespace: "data", ...args })) as { dns: string[]; addresses: string[] };

/** Matches as OpenSSL does: a wildcard stands for one label, and needs two more after it. */
const covers = (names: string[], host: string) =>
    names.includes(host) || names.includes(host.replace(/^[^.]+(?=\..+\.)/, "*"));

/** Every name that cluster DNS resolves for these hosts. */
const resolvable = (...hosts: string[]) =>
    hosts.flatMap((host) => ["", ".data", ".data.svc", ".data.svc.cluster.local"].map((suffix) => host + suffix));

describe("the members' certificate", () => {
    it("covers every in-cluster name of the Services and of all possible members", () => {
        const { dns } = namesOf();
        assert.deepEqual(
            resolvable("db", "db-client", "db-0.db", "db-8.db").filter((host) => !covers(dns, host)),
            [],
        );
    });

    it("covers the member Services only if they exist", () => {
        const hosts = resolvable("db-member-0", "db-member-8");
        const covered = (args?: EtcdClusterArgs) => hosts.filter((host) => covers(namesOf(args).dns, host));
        assert.deepEqual(covered({ memberServices: { type: "ClusterIP" } }), hosts);
        assert.deepEqual(covered(), []);
    });

    it("asks the user's own issuer for no additional short names", () => {
        const { dns } = namesOf({ tls: "cert-manager", tlsIssuer: "company", tlsExtraNames: ["db.data"] });
        assert.deepEqual(
            ["db", "db-0.db", "db.data", "db.data.svc"].filter((host) => dns.includes(host)),
            ["db.data", "db.data.svc"],
        );
    });

    it("adds tlsExtraNames as names or addresses, each once", () => {
        const tlsExtraNames = ["Etcd.Example.org", "*.example.org", "db", "192.0.2.7", "[2001:db8::1]", "127.0.0.1"];
        assert.deepEqual(namesOf({ tlsExtraNames, externalHost: "192.0.2.7" }), {
            dns: [...namesOf().dns, "etcd.example.org", "*.example.org"],
            addresses: ["127.0.0.1", "::1", "192.0.2.7", "2001:db8::1"],
        });
    });
});
