import assert from "node:assert/strict";

import { resolve } from "../../../../components/etcd-cluster/settings/options/resolve";
import { IMAGES } from "../../../../tools/dev-cluster/kubernetes/images";
import { functionsEnvironment } from "../../../../tools/test-runner/tiers";
import { busyboxUnavailable, resolveBusybox } from "../../../../tools/toolchain/busybox";
import { find } from "../../../../tools/toolchain/packages";
import { BUSYBOX } from "../../../../tools/toolchain/pins";
import { useMachine } from "../../../support/unit/machine";

describe("the busybox of the tests", () => {
    const machine = useMachine();
    const stub = (version: string, comment = "") => machine.stub("busybox", `echo BusyBox v${version} '()' ${comment}`);

    it("has the version of the default toolbox image", () => {
        assert.equal(IMAGES.busybox!.name, resolve({}).toolboxImage);
    });

    it("is the one on PATH if that is like the image's, and the run prints its path", async () => {
        const file = stub(BUSYBOX);
        assert.deepEqual(await resolveBusybox(), { busybox: file });
        assert.ok(machine.printed.includes(file), machine.printed);
    });

    for (const [difference, version, comment] of [
        ["another version", "1.35.0", ""],
        ["glibc", BUSYBOX, "# GLIBC_TUNABLES"],
        ["shared libraries", BUSYBOX, "# /lib/ld-musl-x86_64.so.1"],
    ] as const) {
        it(`is the cache's if the one on PATH has ${difference}`, async () => {
            stub(version, comment);
            machine.stub("unshare", "");
            const built = machine.write(`cache/tools/busybox-${BUSYBOX}/busybox`, "");
            assert.equal(find("busybox", (await functionsEnvironment()).PATH), built);
        });
    }

    it("is asked for on a distribution without apt", async () => {
        assert.match(busyboxUnavailable()!, /-musl first on PATH/);
        await assert.rejects(resolveBusybox(), /-musl first on PATH/);
    });
});
