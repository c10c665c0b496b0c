// Programs keep working in every language. public-api.json lists the API of commit c280124, and never changes.
import assert from "node:assert/strict";

import { CHECKOUT } from "../../tools/support/paths";
import { breakingChanges, exportedApi, schemaApi, type Api } from "../support/unit/public-api";
import released from "./public-api.json";

describe("the public API", () => {
    it("has nothing removed, retyped or newly required in the schema", () => {
        assert.deepEqual(breakingChanges(released.schema, schemaApi(CHECKOUT)), []);
    });

    it("has nothing removed, retyped or newly required in the exported types", () => {
        assert.deepEqual(breakingChanges(released.exports, exportedApi(CHECKOUT)), []);
    });

    it("is compared in a way that finds each kind of break, and allows additions", () => {
        const INPUT = "etcd-cluster:index:EtcdCluster input";
        const after = (changes: Record<string, string | undefined>) => {
            const all = { ...released.schema, ...released.exports };
            return breakingChanges(all, JSON.parse(JSON.stringify({ ...all, ...changes })) as Api).join();
        };
        assert.match(after({ [`${INPUT} tls`]: undefined }), /tls: removed/);
        assert.match(after({ [`${INPUT} replicas`]: "{type:number}" }), /replicas: was .*plain/);
        assert.match(after({ [`${INPUT} zone`]: "required {type:string}" }), /zone: new and required/);
        assert.match(after({ "type EtcdBackup.zone": "required string" }), /zone: new and required/);
        assert.equal(
            after({ [`${INPUT} zone`]: "{type:string}", "type New": "object", "type New.zone": "required string" }),
            "",
        );
    });
});
