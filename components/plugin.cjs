// The package's entry point. For a program in another language, Pulumi runs this package as a component provider and
// loads TypeScript through the compiler, which spends ten seconds of CPU on type checking at every start. swc only
// transpiles.
const { readFileSync } = require("fs");

const OPTIONS = {
    jsc: { target: "es2022", parser: { syntax: "typescript" } },
    // import() must stay as it is, because @kubernetes/client-node is an ES module.
    module: { type: "commonjs", ignoreDynamic: true },
};

if (/run-plugin/.test(process.argv[1])) {
    const { transformSync } = require("@swc/core");
    require.extensions[".ts"] = (module, filename) => {
        const { code } = transformSync(readFileSync(filename, "utf8"), { ...OPTIONS, filename, sourceMaps: "inline" });
        module._compile(code, filename);
    };
}

module.exports = require("./index.ts");
