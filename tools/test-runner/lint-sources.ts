/** The part of `npm run lint` that ESLint and Prettier cannot do: shellcheck, gofmt and actionlint. */
import * as fs from "fs";
import * as path from "path";

import { CHECKOUT } from "../support/paths";
import { say } from "../support/progress";
import { collect } from "../support/run";
import { resolveTools } from "../toolchain";
import { find } from "../toolchain/packages";
import { sourceFiles } from "./source-files";

/** The shipped scripts source their libraries relative to this directory. */
const SHIPPED_SCRIPTS = "components/etcd-cluster/scripts";

function isShell(file: string): boolean {
    if (path.extname(file) !== "") {
        return file.endsWith(".sh");
    }
    return /^#!.*\b(?:ba|da|a)?sh\b/.test(fs.readFileSync(path.join(CHECKOUT, file), "utf8"));
}

/** Returns the findings, or "" if there are none. */
async function checkShell(files: string[]): Promise<string> {
    const { shellcheck } = await resolveTools(["shellcheck"]);
    const argv = [shellcheck!, `--source-path=${SHIPPED_SCRIPTS}`, ...files];
    const { status, stdout, stderr } = await collect(argv, { cwd: CHECKOUT });
    return status === 0 ? "" : `shellcheck failed:\n${stdout}${stderr}`;
}

/** Returns the findings, or "" if there are none. */
async function checkGo(files: string[]): Promise<string> {
    const go = find("go");
    // Some installations link only `go` into PATH.
    const gofmt = find("gofmt") ?? (go && find("gofmt", path.dirname(fs.realpathSync(go))));
    if (!gofmt) {
        say("- the Go files were not checked: gofmt is not on PATH");
        return process.env.CI === "true" ? "With CI=true, that is a failure. Install Go." : "";
    }
    const { status, stdout, stderr } = await collect([gofmt, "-l", ...files], { cwd: CHECKOUT });
    // gofmt exits with 0 even when it lists files.
    return status === 0 && stdout === "" ? "" : `gofmt failed. Run gofmt -w on these files:\n${stdout}${stderr}`;
}

/** Returns the findings, or "" if there are none. */
async function checkWorkflows(files: string[]): Promise<string> {
    const { actionlint } = await resolveTools(["actionlint"]);
    const { status, stdout, stderr } = await collect([actionlint!, ...files], { cwd: CHECKOUT });
    return status === 0 ? "" : `actionlint failed:\n${stdout}${stderr}`;
}

async function main(): Promise<number> {
    const files = sourceFiles(CHECKOUT, ".");
    const findings = [
        await checkShell(files.filter(isShell)),
        await checkGo(files.filter((file) => file.endsWith(".go"))),
        await checkWorkflows(sourceFiles(CHECKOUT, ".github/workflows")),
    ].filter(Boolean);
    findings.forEach(say);
    return findings.length === 0 ? 0 : 1;
}

main().then(
    (status) => process.exit(status),
    (error: Error) => {
        say(`error: ${error.message}`);
        process.exit(1);
    },
);
