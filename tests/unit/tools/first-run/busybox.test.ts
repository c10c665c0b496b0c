// Pods have no shared libraries, so they need a static busybox. ldd, apt-get and dpkg-deb are stubs.
import assert from "node:assert/strict";
import * as fs from "fs";
import * as path from "path";

import { functionsEnvironment } from "../../../../tools/test-runner/tiers";
import { find, programsUnavailable, systemTools } from "../../../../tools/toolchain/packages";
import { useMachine } from "../../../support/unit/machine";

describe("the busybox for pods", () => {
    const machine = useMachine();
    const busybox = async (): Promise<string> => (await systemTools(["busybox"])).busybox!;

    /** The download fails until the package lists are updated, as in a new container. */
    function stubDebian(directory = "bin"): void {
        machine.stub(
            "apt-get",
            `case $1 in
                update) : >"$0.updated" ;;
                download) [ -e "$0.updated" ] && echo static >busybox-static_1%3a1.35.0_amd64.deb ;;
            esac`,
        );
        machine.stub(
            "dpkg-deb",
            `PATH=/usr/bin:/bin
            mkdir -p "$3/${directory}" && install "$2" "$3/${directory}/busybox"`,
        );
    }

    beforeEach(() => {
        machine.stub("busybox", "");
        machine.stub("ldd", 'echo "libc.so.6 => /lib/x86_64-linux-gnu/libc.so.6 (0x00007f5d1c000000)"');
    });

    it("is the host's if that is static", async () => {
        machine.stub("ldd", "echo not a dynamic executable >&2; exit 1");
        assert.equal(await busybox(), find("busybox"));
    });

    for (const directory of ["bin", "usr/bin"]) {
        it(`is unpacked once into the cache from /${directory} of Debian's package, which is not installed`, async () => {
            stubDebian(directory);
            const [first, second] = [await busybox(), await busybox()];
            assert.ok(first.startsWith(path.join(machine.home, "cache")), first);
            assert.equal(fs.readFileSync(second, "utf8"), "static\n");
            const commands = machine.calls("apt-get").map((call) => call.split(" ")[0]);
            assert.deepEqual(commands, ["download", "update", "download"]);
        });
    }

    it("comes before the host's on the PATH of the script tests", async () => {
        stubDebian();
        machine.stub("unshare", "");
        assert.equal(programsUnavailable(["busybox"]), undefined);
        const { PATH } = await functionsEnvironment();
        assert.equal(fs.readFileSync(find("busybox", PATH)!, "utf8"), "static\n");
    });

    it("is downloaded again after a failure", async () => {
        machine.stub("apt-get", "echo no mirror >&2; exit 100");
        await assert.rejects(busybox(), /no mirror/);
        stubDebian();
        assert.equal(fs.readFileSync(await busybox(), "utf8"), "static\n");
    });

    it("is asked for on another distribution", async () => {
        await assert.rejects(busybox(), /bin\/busybox is linked dynamically.*static.* first on PATH/);
        assert.match(programsUnavailable(["busybox"])!, /busybox-static/);
    });
});
