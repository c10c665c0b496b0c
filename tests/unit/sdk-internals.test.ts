import { CHECKOUT } from "../../tools/support/paths";
import { assertSdkInternalsWork } from "../support/sdk-internals";

// The checkout pins the oldest supported SDK. e2e/examples/installation.test.ts has the newest.
describe("the undeclared parts of the Pulumi SDK", () => {
    it("work in the oldest supported version", () => assertSdkInternalsWork(CHECKOUT));
});
