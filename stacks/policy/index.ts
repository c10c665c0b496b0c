// The policy pack: `pulumi preview --policy-pack stacks/policy`. The rules are in policies.ts so that tests can import them
// without starting the policy server.
import { PolicyPack } from "@pulumi/policy";

import { policies } from "./policies";

new PolicyPack("etcd", { policies, enforcementLevel: "mandatory" });
