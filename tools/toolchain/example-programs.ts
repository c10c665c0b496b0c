/** The programs of examples/ in a folder of their own, with all that they need, ready to run where there is no way out. */
import * as fs from "fs";
import * as path from "path";

import { npmPackage } from "../codegen/package/npm-package";
import { step } from "../support/progress";
import { cacheDirectory, CHECKOUT } from "../support/paths";
import { must } from "../support/run";
import { resolveTools } from "./index";

/** What they find above themselves, as in the checkout. */
const SHARED = ["components", "node_modules", "tsconfig.json", "tsconfig.pulumi.json"];
/** How a test runs a program whose language Pulumi has no host for here. */
const DRIVERS = { python: "run_inline.py", go: "inline_test.go" };

/** Errors: what a package manager or a compiler said. */
export async function examplePrograms(): Promise<string> {
    const folder = cacheDirectory("examples-programs");
    const { "package-sdk": generator } = await resolveTools(["package-sdk"]);
    fs.rmSync(folder, { recursive: true, force: true });
    fs.cpSync(path.join(CHECKOUT, "examples"), path.join(folder, "examples"), {
        recursive: true,
        filter: (file) => !/\/(sdks|venv|node_modules)$/.test(file),
    });
    SHARED.forEach((name) => fs.symlinkSync(path.join(CHECKOUT, name), path.join(folder, name)));
    const at = (...parts: string[]) => path.join(folder, "examples", ...parts);
    for (const [language, driver] of Object.entries(DRIVERS)) {
        fs.copyFileSync(path.join(CHECKOUT, "tests/e2e/examples", driver), at(language, driver));
        // What `pulumi install` does.
        const schema = path.join(CHECKOUT, "components/schema.json");
        await must([generator!, schema, language, at(language, "sdks/etcd-cluster")]);
    }
    await step("preparing examples/typescript", async () => {
        await npmPackage(path.join(folder, "dist"));
        await must(["npm", "install", "--no-audit", "--no-fund", "--silent"], { cwd: at("typescript") });
    });
    await step("preparing examples/python", async () => {
        await must(["python3", "-m", "venv", "venv"], { cwd: at("python") });
        const packages = ["--requirement", "requirements.txt", "./sdks/etcd-cluster"];
        await must(["venv/bin/pip", "install", "--quiet", ...packages], { cwd: at("python") });
    });
    await step("preparing examples/go", async () => {
        // The driver needs more than the program.
        await must(["go", "mod", "tidy"], { cwd: at("go") });
        await must(["go", "test", "-c", "-vet=off", "-o", "inline", "."], { cwd: at("go") });
    });
    return at();
}
