// The objects that the program reads through the kubectl of kubectl.mjs.
import * as fs from "fs";
import * as path from "path";

import type { Members } from "./members";

export class Kubernetes {
    readonly directory: string;
    /** The volume of the member that a restore copies to. */
    readonly volume: string;

    /** Puts that kubectl on the PATH of the members' pods. */
    constructor(members: Members) {
        this.directory = path.join(members.directory, "kubernetes");
        this.volume = path.join(this.directory, "volume");
        fs.mkdirSync(this.volume, { recursive: true });
        const script = `#!${members.bin}/sh\nKUBE_DIR=${this.directory} exec node ${path.join(__dirname, "kubectl.mjs")} "$@"\n`;
        fs.writeFileSync(path.join(members.bin, "kubectl"), script, { mode: 0o755 });
    }

    /** `name` is `kind/name`. */
    set(name: string, { metadata = {}, ...fields }: { metadata?: object; [field: string]: unknown }): void {
        const [kind, own] = name.split("/");
        const object = { kind, metadata: { name: own, uid: name, resourceVersion: "1", ...metadata }, ...fields };
        fs.writeFileSync(`${this.fileOf(name)}.part`, JSON.stringify(object));
        fs.renameSync(`${this.fileOf(name)}.part`, this.fileOf(name));
    }

    get(name: string) {
        return fs.existsSync(this.fileOf(name)) ? JSON.parse(fs.readFileSync(this.fileOf(name), "utf8")) : undefined;
    }

    private fileOf = (name: string) => path.join(this.directory, `${name.replace("/", ".")}.json`);
}
