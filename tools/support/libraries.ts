/** The shared libraries that a program of this machine needs in an image. */
import { execFileSync } from "child_process";
import * as path from "path";

/**
 * The files to copy, by their absolute path in the image. An image lacks the loader's cache, so all libraries go into the directory
 * of the C library, which the loader always searches. The loader itself keeps its path.
 */
export function librariesOf(program: string): Map<string, string> {
    const printed = execFileSync("ldd", [program], { encoding: "utf8" });
    const files = (pattern: RegExp): string[] => (printed.match(pattern) ?? []).map(path.normalize);
    const [libc] = files(/(?<=\slibc\.\S+ => )\/\S+/g);
    const libraries = files(/(?<==> )\/\S+/g).map(
        (file) => [path.join(libc!, "..", path.basename(file)), file] as const,
    );
    const loader = files(/(?<=^\s+)\/\S+/gm).map((file) => [file, file] as const);
    return new Map([...libraries, ...loader]);
}
