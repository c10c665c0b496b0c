// Programs on PATH in another version than the tools need. No download and no Go is available.
import assert from "node:assert/strict";
import * as path from "path";

import { openSession } from "../../../../tools/cli/session";
import { withTools } from "../../../../tools/test-runner/environment";
import { resolveTools } from "../../../../tools/toolchain";
import { find } from "../../../../tools/toolchain/packages";
import { KIND, KUBECTL, PULUMI } from "../../../../tools/toolchain/pins";
import { RELEASES } from "../../../../tools/toolchain/releases";
import { useMachine } from "../../../support/unit/machine";

describe("another version of a program on PATH", () => {
    const machine = useMachine();
    const releases = { ...RELEASES };

    before(() => Object.assign(RELEASES, { kind: [], kubectl: [], pulumi: [] }));
    after(() => Object.assign(RELEASES, releases));

    for (const [program, printed, found, needed] of [
        ["kind", "kind v0.20.0 go1.20.4 linux/amd64", "is version 0.20.0", KIND],
        ["kubectl", "Client Version: v1.30.2-eks-1552ad0\nKustomize Version: v5.0.4", "is version 1.30.2", KUBECTL],
        ["pulumi", "v3.100.0", "is version 3.100.0", `${PULUMI} or later`],
        ["kind", "No version is set for command kind", "reports no version", KIND],
    ] as const) {
        it(`is named with the needed one if ${program} ${found}`, async () => {
            const file = machine.stub(program, `echo '${printed}'`);
            const problem = `${file} ${found}, but version ${needed} is needed`;
            await assert.rejects(resolveTools([program]), ({ message }: Error) => {
                assert.ok(message.startsWith(problem), message);
                return true;
            });
            assert.ok(machine.printed.includes(problem), "the download is not explained");
        });
    }

    it("is told from a missing program", async () => {
        await assert.rejects(resolveTools(["kind"]), new RegExp(`: kind ${KIND} is missing.* needs Go`));
    });

    it("gives way to the cached one, even if it cannot be started", async () => {
        machine.write("bin/kind", "#!/no/such/interpreter\n");
        const kind = machine.write(`cache/tools/kind-${KIND}/kind`, "");
        assert.deepEqual(await resolveTools(["kind"]), { kind });
    });

    it("does not hide the cached one in a session, if a suitable program is in the same directory", async () => {
        machine.stub("docker", "");
        machine.stub("kubectl", `echo v${KUBECTL}`);
        machine.stub("pulumi", "echo v3.100.0");
        machine.stub("pulumi-language-nodejs", "");
        machine.write("cache/stacks/kind/kind.json", JSON.stringify({ name: "etcd", engine: "docker" }));
        machine.write("cache/stacks/kind/kubeconfig", "");
        const pulumi = machine.write(`cache/tools/pulumi-${PULUMI}/pulumi`, "#!/bin/sh\n");
        const { stack } = await openSession({ kind: true });
        assert.equal(find("pulumi", stack.env.PATH), pulumi);
    });

    it("does not hide the cached one in a test tier either", () => {
        machine.stub("kubectl", "");
        const tools = { runc: machine.stub("runc", ""), kubectl: machine.write("cache/kubectl", "") };
        assert.equal(withTools(tools).PATH, [path.dirname(tools.kubectl), process.env.PATH].join(":"));
    });
});
