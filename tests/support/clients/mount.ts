// Updates a directory the way the kubelet updates a Secret volume: all files change at the same instant.
import * as fs from "fs";
import * as path from "path";

export function mount(directory: string, files: Record<string, string>): void {
    const inside = (name: string) => path.join(directory, name);
    fs.mkdirSync(directory, { recursive: true });
    const version = fs.mkdtempSync(inside("..version-"));
    for (const [name, text] of Object.entries(files)) {
        fs.writeFileSync(path.join(version, name), text);
    }
    fs.symlinkSync(path.basename(version), inside("..next"));
    fs.renameSync(inside("..next"), inside("..data"));
    const linked = fs.readdirSync(directory);
    for (const name of Object.keys(files).filter((each) => !linked.includes(each))) {
        fs.symlinkSync(path.join("..data", name), inside(name));
    }
}
