// Locates the scripts under test: the shipped ones, or a mutated copy that should make tests fail.
import * as fs from "fs";
import * as path from "path";

export const SHIPPED = path.join(__dirname, "../../components/etcd-cluster/scripts");
export const SCRIPTS = process.env.SCRIPTS_UNDER_TEST ?? SHIPPED;

/** The relative paths of the scripts and data tables in a directory, in the order in which they are shipped. */
export function shippedNames(directory = SCRIPTS): string[] {
    const names = fs.readdirSync(directory, { recursive: true, encoding: "utf8" });
    return names.filter((name) => name.endsWith(".sh")).sort();
}

export const scriptNames = (directory = SCRIPTS): string[] =>
    shippedNames(directory).filter((name) => name.endsWith(".sh"));

/** The line by which an entry point loads a module. */
export const SOURCE_LINE = /^\. "\$SCRIPTS_DIR\/(.+)"$/gm;

/** The paths of the modules that a script sources, in order. */
export const sourcedBy = (text: string) => [...text.matchAll(SOURCE_LINE)].map(([, name]) => name!);

/** Entry points are run. All other scripts are modules, which are only sourced. */
export const isEntryPoint = (text: string) => /^main "\$@"$/m.test(text);
