// A user's machine for the tests of tools/: an empty cache, and a PATH with only the programs that a test stubs.
import * as fs from "fs";
import * as os from "os";
import * as path from "path";

export interface Machine {
    home: string;
    /** What the test has printed on standard error. */
    printed: string;
    /** Writes an executable file, and returns its path. `name` is relative to the home. */
    write(name: string, text: string): string;
    /** Puts a shell script on PATH, and returns its path. */
    stub(program: string, script: string): string;
    /** The arguments of each call of a stub. */
    calls(program: string): string[];
}

/** Gives each test of the enclosing `describe` a new machine. */
export function useMachine(): Machine {
    const { env } = process;
    const { write } = process.stderr;
    const logOf = (program: string): string => path.join(machine.home, `${program}.log`);
    const machine: Machine = {
        home: "",
        printed: "",
        write(name, text) {
            const file = path.join(machine.home, name);
            fs.mkdirSync(path.dirname(file), { recursive: true });
            fs.writeFileSync(file, text, { mode: 0o755 });
            return file;
        },
        stub: (program, script) =>
            machine.write(`bin/${program}`, `#!/bin/sh\necho "$*" >>'${logOf(program)}'\n${script}`),
        calls: (program) =>
            fs.existsSync(logOf(program)) ? fs.readFileSync(logOf(program), "utf8").trimEnd().split("\n") : [],
    };

    beforeEach(() => {
        machine.home = fs.realpathSync(fs.mkdtempSync(path.join(os.tmpdir(), "machine-")));
        machine.printed = "";
        process.env = { PATH: path.join(machine.home, "bin"), PULUMI_ETCD_CACHE: path.join(machine.home, "cache") };
        Object.assign(process.stderr, { write: (text: string) => (machine.printed += text) });
    });

    afterEach(() => {
        process.env = env;
        Object.assign(process.stderr, { write });
        fs.rmSync(machine.home, { recursive: true });
    });

    return machine;
}
