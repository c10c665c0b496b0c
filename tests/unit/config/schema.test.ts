// components/schema.json, which the Pulumi SDK infers from the arguments' types and comments for YAML and other languages. `npm
// run lint` fails if the file is out of date.
import assert from "node:assert/strict";
import * as fs from "fs";
import * as path from "path";

import { EACH_SETTING, KEYS } from "../../../components/etcd-cluster/settings/topics";

interface Property {
    description?: string;
    plain?: true;
}
interface Schema {
    resources: Record<
        string,
        { inputProperties: Record<string, Property>; requiredInputs: string[]; properties: object }
    >;
    types: Record<string, { enum?: { value: string }[]; properties?: Record<string, Property> }>;
}

const schema = JSON.parse(fs.readFileSync(path.join(__dirname, "../../../components/schema.json"), "utf8")) as Schema;

describe("the schema that Pulumi infers", () => {
    const component = schema.resources["etcd-cluster:index:EtcdCluster"]!;

    it("has every argument, with its description and what a change does", () => {
        const { inputProperties: inputs, requiredInputs, properties } = component;
        assert.deepEqual(Object.keys(inputs), KEYS, "in the order of the declarations");
        assert.deepEqual(requiredInputs, []);
        for (const [key, { description = "" }] of Object.entries(inputs)) {
            assert.match(description, /(^|\s)Changing\sit\s/, key);
            assert.doesNotMatch(description, /@|\[object/, key);
        }
        // `pod` has the type Any in the schema, which may contain Outputs.
        for (const [key, { plain, layout }] of EACH_SETTING.filter(([key]) => key !== "pod")) {
            assert.equal(
                inputs[key]?.plain,
                (plain ?? layout?.plain[key]) === undefined ? undefined : true,
                `${key}: the schema and the setting disagree on whether it accepts an Output`,
            );
        }
        assert.ok(Object.values(properties).length >= 10);
    });

    it("describes each field, which the inference fails to do if it reaches the type's file too late", () => {
        const fields = Object.entries(schema.types)
            .filter(([name]) => name.includes(":Etcd"))
            .flatMap(([, { properties = {} }]) => Object.entries(properties));
        assert.ok(fields.length > 50);
        assert.deepEqual(
            fields.filter(([, { description }]) => !description),
            [],
        );
    });

    it("has the values of the enums", () => {
        const values = (name: string) => schema.types[`etcd-cluster:index:${name}`]!.enum?.map(({ value }) => value);
        assert.deepEqual(values("EtcdAffinity"), ["soft", "hard", "none"]);
        assert.deepEqual(values("ClientServiceType"), ["ClusterIP", "NodePort", "LoadBalancer"]);
        assert.deepEqual(values("EtcdAuthTokenType"), ["simple", "jwt"]);
        assert.deepEqual(values("EtcdTls"), ["off", "generated", "secret", "cert-manager"]);
    });
});
