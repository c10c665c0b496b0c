// The number by which a disk that went back in time is known: when it is raised and told, and what a lower one waits for.
import assert from "assert";

import { Shell, voter } from "../support/shell/functions";
import { at, failing } from "../support/shell/stubs";

const START = ["start"];

describe("the number of a disk", () => {
    const pod = () => new Shell(START).has("data/member-id", "a0").has("data/epoch", "4").marker("epoch-0 a0 4");
    const told = () => pod().has("state/epoch-told").has("state/last-raise-epoch", "1000");
    const tends = (shell: Shell, code: string) => shell.run(`read_marker\n${code}\ntend_epoch`).out;

    it("is raised and told every ten minutes", () => {
        assert.deepEqual(tends(told(), at(1599)), []);
        assert.deepEqual(tends(told(), at(1600)), ["marker_set epoch-0 a0 5"]);
    });

    it("is told again five seconds after that failed", () => {
        const shell = pod().has("state/last-tell-epoch", "1000");
        assert.deepEqual(tends(shell, at(1004)), []);
        assert.deepEqual(tends(shell, at(1005)), ["marker_set epoch-0 a0 4"]);
    });

    it("is not told by whoever has just failed to write it", () => {
        assert.deepEqual(tends(told(), `${at(1600)}\n${failing("flush")}`), []);
        const stops = (code: string) => pod().run(`read_marker\n${code}\nnote_orderly_stop`).out;
        assert.deepEqual([stops(""), stops(failing("flush"))], [["marker_set epoch-0 a0 5"], []]);
    });
});

describe("a disk with a lower number than it was seen with", () => {
    const pod = () =>
        new Shell(START)
            .has("data/member-id", "a0")
            .has("data/epoch", "4")
            .marker("formed c1", "size-at-formation 3", "epoch-0 a0 9");
    const awaits = (shell: Shell, code = "") =>
        shell.run(
            `${failing("ask_others", "consider_recovery")}\nsleep() { echo waits; exit; }\nread_marker\nLOOKED=yes\n${code}\nawait_time\necho returns`,
        );

    it("is held, and said to take no data only when that is so", () => {
        assert.match(awaits(pod()).said, /HELD: .*'A volume that went back in time'\.\n$/);
        assert.match(awaits(pod(), failing("flush")).said, /HELD: .* The volume takes no data: mend that first/);
    });

    it("is not held once its data is void, or a snapshot is to take its place", () => {
        assert.deepEqual(awaits(pod().has("state/overtaken")).out, ["returns"]);
        assert.deepEqual(awaits(pod().has("data/restoring")).out, ["returns"]);
    });

    it("is not replaced before marker and StatefulSet were read", () => {
        const { out, said } = awaits(pod(), `LOOKED=no\nask_others() { :; }\n${failing("read_objects")}`);
        assert.deepEqual(out, ["waits"]);
        assert.match(said, /HELD: .*the StatefulSet cannot be read/);
    });

    it("may be replaced by a later life only while that serves", () => {
        const replaceable = (code: string) =>
            pod()
                .has("data/cluster-id", "c0")
                .succeeds(`read_list() { CLUSTER=c1; }\n${code}\nread_marker\nis_replaceable`, [voter(1)]);
        assert.equal(replaceable("fetch() { :; }"), true);
        assert.equal(replaceable(failing("fetch")), false);
    });
});
