// The cleanup commands for a failed first update, run against stubs of kubectl and pulumi.
import assert from "node:assert/strict";
import { spawnSync } from "child_process";
import * as fs from "fs";
import * as os from "os";
import * as path from "path";

import { kubectlFor } from "../../../components/etcd-cluster/update/api/commands";
import { cleanupInstructions } from "../../../components/etcd-cluster/update/guards/failed-first-update";

let directory: string;
beforeEach(() => void (directory = fs.mkdtempSync(path.join(os.tmpdir(), "failed-first-update-"))));
afterEach(() => fs.rmSync(directory, { recursive: true, force: true }));

const URN = "urn:pulumi:dev::apps::a$etcd:index:EtcdCluster::mine";
const [, ...LINES] = cleanupInstructions("mine", kubectlFor({ context: "here" }, "apps"), URN).split("\n");

/** Runs the commands and returns the changes that they made. `stateAfterStop` is the cluster state once the pods are gone. */
function run(
    state: Record<string, string> | undefined,
    claims: string,
    stateAfterStop = state,
): { changes: string[]; output: string; ok: boolean } {
    const log = path.join(directory, "did");
    const program = (name: string, text: string) => {
        fs.writeFileSync(path.join(directory, name), `#!/bin/sh\n${text}`, { mode: 0o755 });
    };
    const json = (text: Record<string, string>) => (Object.keys(text).length > 0 ? JSON.stringify(text) : "");
    for (const [file, text] of Object.entries({ state, stateAfterStop })) {
        fs.rmSync(path.join(directory, file), { force: true });
        if (text) {
            fs.writeFileSync(path.join(directory, file), json(text));
        }
    }
    fs.writeFileSync(path.join(directory, "claims"), claims);
    const resources = [
        { urn: "child", parent: URN },
        { urn: "application", parent: `${URN}-2`, dependencies: [URN] },
    ];
    fs.writeFileSync(path.join(directory, "export"), JSON.stringify({ resources }, undefined, 4));
    program("pulumi", `case $1 in stack) cat "${directory}/export" ;; *) echo "pulumi $*" >>"${log}" ;; esac`);
    program(
        "kubectl",
        `[ "$1 $2 $3 $4" = "--context here -n apps" ] || exit 1
        shift 4
        case $1,$2 in
            get,configmap) cat "${directory}/state" ;;
            get,persistentvolumeclaims) cat "${directory}/claims" ;;
            wait,*) cp "${directory}/stateAfterStop" "${directory}/state"; echo "$1" >>"${log}" ;;
            *) echo "$1 $2" >>"${log}" ;;
        esac`,
    );
    fs.writeFileSync(log, "");
    const env = { PATH: `${directory}:${process.env.PATH}` };
    const { status, stdout } = spawnSync("/bin/sh", ["-c", LINES.join("\n")], { env, encoding: "utf8" });
    return {
        changes: fs.readFileSync(log, "utf8").trim().split("\n").filter(Boolean),
        output: stdout,
        ok: status === 0,
    };
}

const ALL = [
    "scale statefulset",
    "wait",
    `pulumi destroy --target ${URN} --target=child`,
    "delete persistentvolumeclaim",
];
const claim = (ordinal: number, phase: string) => `datadir-mine-${ordinal},${phase}\n`;

describe("the cleanup commands for a failed first update", () => {
    it("delete a cluster that never bootstrapped and whose PVCs are all unbound or reported empty", () => {
        const reported = { "member-0": "empty 1a", "member-1": "started 2b", initialClusterSize: "3" };
        const bound = claim(0, "Bound") + claim(1, "Bound") + claim(2, "Pending");
        for (const [state, claims] of [
            [{}, ""],
            [{}, claim(0, "Pending")],
            [reported, bound],
        ] as const) {
            const { changes, ok } = run(state, claims);
            assert.deepEqual([changes, ok], [ALL, true], JSON.stringify(state));
        }
    });

    it("change nothing, and say why, if there may be data", () => {
        for (const [state, claims, reason] of [
            [{ formed: "1f" }, "", /this cluster has or had data: \{"formed":"1f"\}/],
            [{ "member-0": "data 1f" }, claim(0, "Bound"), /this cluster has or had data/],
            [{ "member-0": "empty 1a", "member-1": "foreign 1f" }, claim(0, "Bound"), /this cluster has or had data/],
            [{ "member-0": "empty 1a" }, claim(0, "Bound") + claim(1, "Bound"), /datadir-mine-1,Bound may hold data/],
            [{ "member-10": "empty 1a" }, claim(1, "Bound"), /may hold data/],
            [{}, claim(0, "Lost"), /may hold data/],
        ] as const) {
            const { changes, output, ok } = run(state, claims);
            assert.deepEqual([changes, ok], [[], false], JSON.stringify(state));
            assert.match(output, reason);
        }
    });

    it("stop if the cluster-state ConfigMap cannot be read, as on the wrong cluster", () => {
        const { changes, ok } = run(undefined, "");
        assert.deepEqual([changes, ok], [[], false]);
    });

    it("delete nothing if the cluster bootstrapped while its pods were stopping", () => {
        const { changes, ok } = run({}, claim(0, "Pending"), { formed: "1f" });
        assert.deepEqual([changes, ok], [ALL.slice(0, 2), false]);
    });
});
