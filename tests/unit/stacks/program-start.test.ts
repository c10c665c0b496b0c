// `pulumi up` compiles the program without a type check, using the tsconfig that Pulumi.yaml names. All other compiler options
// but the target must match tsconfig.json.
import assert from "node:assert/strict";
import * as fs from "fs";
import * as path from "path";

import * as tsNode from "ts-node";
import * as ts from "typescript";
import { parse } from "yaml";

import { CHECKOUT } from "../../../tools/support/paths";

const read = (file: string) => fs.readFileSync(path.join(CHECKOUT, file), "utf8");
const { runtime } = parse(read("Pulumi.yaml")) as { runtime: { options: { tsconfig: string } } };
const CHECKED = "tsconfig.json";
const UNCHECKED = runtime.options.tsconfig;

/** The options in the file itself, because Pulumi does not follow `extends`. */
const options = (file: string) =>
    (ts.parseConfigFileTextToJson(file, read(file)).config as { compilerOptions: Record<string, unknown> })
        .compilerOptions;

/** The options including inherited ones. */
function resolved(file: string): ts.ParsedCommandLine {
    const { config } = ts.readConfigFile(path.join(CHECKOUT, file), ts.sys.readFile);
    const parsed = ts.parseJsonConfigFileContent(config, ts.sys, CHECKOUT);
    assert.deepEqual(parsed.errors, []);
    return parsed;
}

/** Compiles a program as Pulumi does with this tsconfig. */
function compile(file: string, program: string): string {
    const compilerOptions = options(file);
    const transpileOnly = compilerOptions.noCheck === true;
    const project = path.join(CHECKOUT, file);
    const service = tsNode.create({ cwd: CHECKOUT, project, transpileOnly, compilerOptions });
    return service.compile(program, path.join(CHECKOUT, "index.ts"));
}

describe("program startup", () => {
    const wrong = `export const count: number = "text";`;

    it("skips the type check", () => {
        assert.match(compile(UNCHECKED, wrong), /^const count = "text";$/m);
    });

    it("leaves the type check to `npm run typecheck`, which covers every file", () => {
        assert.throws(() => compile(CHECKED, wrong), /'string' is not assignable to type 'number'/);
        const { scripts } = JSON.parse(read("package.json")) as { scripts: Record<string, string> };
        assert.equal(scripts.typecheck, "tsc");
        const seen = resolved(CHECKED).fileNames.map((file) => path.relative(CHECKOUT, file));
        const sources = ["components", "stacks"].flatMap((directory) =>
            fs
                .readdirSync(path.join(CHECKOUT, directory), { recursive: true, encoding: "utf8" })
                .filter((file) => file.endsWith(".ts"))
                .map((file) => path.join(directory, file)),
        );
        assert.deepEqual(
            ["index.ts", ...sources].filter((file) => !seen.includes(file)),
            [],
        );
    });

    it("inherits all other compiler options from tsconfig.json", () => {
        const { noCheck, ...unchecked } = resolved(UNCHECKED).options;
        assert.equal(noCheck, true);
        assert.deepEqual(unchecked, { ...resolved(CHECKED).options, target: unchecked.target });
    });

    // Pulumi has an older default target, and ts-node asks swc for ES3 if it does not know the target.
    it("keeps class fields as they are", () => {
        assert.match(compile(UNCHECKED, "export class Counter { count = 0; }"), /class Counter \{\s+count = 0;/);
    });
});
