/** Bundles the used parts of the Kubernetes client library into the npm package, because one file loads much faster than hundreds. */
import * as fs from "fs";
import * as path from "path";

import { buildSync } from "esbuild";

import { USED_PARTS } from "../../../components/etcd-cluster/update/api/client-library";
import { CHECKOUT } from "../../support/paths";

const LOADER = 'exports.loadClientLibrary = async () => require("./client-bundle.js");\n';

/** `output` holds the compiled package. */
export function bundleClientLibrary(output: string): void {
    const directory = path.join(output, "components/etcd-cluster/update/api");
    const { metafile } = buildSync({
        stdin: { contents: `export { ${USED_PARTS.join()} } from "@kubernetes/client-node";`, resolveDir: CHECKOUT },
        absWorkingDir: CHECKOUT,
        outfile: path.join(directory, "client-bundle.js"),
        bundle: true,
        platform: "node",
        target: "node26",
        minifyWhitespace: true,
        lineLimit: 200,
        metafile: true,
        logLevel: "error",
    });
    fs.writeFileSync(path.join(directory, "client-library.js"), LOADER);
    fs.writeFileSync(path.join(directory, "client-bundle.licenses.txt"), licensesOf(Object.keys(metafile.inputs)));
}

function licensesOf(files: string[]): string {
    const packages = new Set(files.flatMap((file) => /^.*node_modules\/(@[^/]+\/)?[^/]+/.exec(file)?.[0] ?? []));
    const sections = [...packages].sort().map((each) => {
        const directory = path.resolve(CHECKOUT, each);
        const read = (file: string): string => fs.readFileSync(path.join(directory, file), "utf8");
        const { name, version, license } = JSON.parse(read("package.json")) as Record<string, string>;
        const texts = fs.readdirSync(directory).filter((file) => /^(licen[sc]e|notice)/i.test(file));
        return [`===== ${name} ${version} (${license})`, ...texts.map(read)].join("\n\n");
    });
    return sections.join("\n\n");
}
