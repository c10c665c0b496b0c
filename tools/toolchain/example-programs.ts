/** Copies examples/ into the cache and installs their dependencies, so that they run without network access. */
import * as fs from "fs";
import * as path from "path";

import { npmPackage } from "../codegen/package/npm-package";
import { step } from "../support/progress";
import { cacheDirectory, CHECKOUT } from "../support/paths";
import { must } from "../support/run";
import { resolveTools } from "./index";

/** The examples expect these in a parent directory, as in the checkout. */
const SHARED = ["backup-restore", "components", "etcd-client", "node_modules", "tsconfig.json", "tsconfig.pulumi.json"];
/** Test drivers for the languages whose Pulumi language host is not part of the toolchain. */
const DRIVERS = { python: "run_inline.py", go: "inline_test.go" };

/** Returns the directory of the prepared examples. Throws if a package manager or a compiler fails. */
export async function examplePrograms(): Promise<string> {
    const directory = cacheDirectory("examples-programs");
    const { "package-sdk": generator } = await resolveTools(["package-sdk"]);
    fs.rmSync(directory, { recursive: true, force: true });
    fs.cpSync(path.join(CHECKOUT, "examples"), path.join(directory, "examples"), {
        recursive: true,
        filter: (file) => !/\/(sdks|venv|node_modules)$/.test(file),
    });
    SHARED.forEach((name) => fs.symlinkSync(path.join(CHECKOUT, name), path.join(directory, name)));
    const at = (...parts: string[]) => path.join(directory, "examples", ...parts);
    for (const [language, driver] of Object.entries(DRIVERS)) {
        fs.copyFileSync(path.join(CHECKOUT, "tests/e2e/examples", driver), at(language, driver));
        // Generates the SDK, as `pulumi install` would.
        const schema = path.join(CHECKOUT, "components/schema.json");
        await must([generator!, schema, language, at(language, "sdks/etcd-cluster")]);
    }
    await step("preparing examples/typescript", async () => {
        npmPackage(path.join(directory, "dist"));
        await must(["npm", "install", "--no-audit", "--no-fund", "--silent"], { cwd: at("typescript") });
        // It has the same dependencies.
        fs.symlinkSync(at("typescript/node_modules"), at("several-clusters/node_modules"));
    });
    await step("preparing examples/python", async () => {
        await must(["python3", "-m", "venv", "venv"], { cwd: at("python") });
        const packages = ["--requirement", "requirements.txt", "./sdks/etcd-cluster"];
        await must(["venv/bin/pip", "install", "--quiet", ...packages], { cwd: at("python") });
    });
    await step("preparing examples/go", async () => {
        // The driver has more dependencies than the example.
        await must(["go", "mod", "tidy"], { cwd: at("go") });
        await must(["go", "test", "-c", "-vet=off", "-o", "inline", "."], { cwd: at("go") });
    });
    return at();
}
