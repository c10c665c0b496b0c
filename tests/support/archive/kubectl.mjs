// Stands in for kubectl where no API server runs. The objects are files in KUBE_DIR, and `exec` runs the member's real script here.
import { spawnSync } from "child_process";
import * as fs from "fs";

const directory = process.env.KUBE_DIR;
const [verb, ...args] = process.argv.slice(3);
const fileOf = (name) => `${directory}/${name.replace("/", ".")}.json`;
const read = (name) => (fs.existsSync(fileOf(name)) ? JSON.parse(fs.readFileSync(fileOf(name), "utf8")) : undefined);

function write(name, object) {
    fs.writeFileSync(`${fileOf(name)}.${process.pid}`, JSON.stringify(object));
    fs.renameSync(`${fileOf(name)}.${process.pid}`, fileOf(name));
}

function merge(object = {}, change) {
    for (const [key, value] of Object.entries(change)) {
        object[key] = typeof value === "object" ? (value ?? undefined) && merge(object[key], value) : value;
    }
    return object;
}

function get() {
    const field = /^jsonpath=\{\.(.*)\}$/.exec(args.at(-1))?.[1];
    const items = args.filter((arg) => arg.includes("/")).flatMap((name) => read(name) ?? []);
    const value = field?.split(".").reduce((object, key) => object?.[key], read(`${args[0]}/${args[1]}`));
    process.stdout.write(field ? (value ?? "") : JSON.stringify({ items }));
}

function patch() {
    const name = `${args[0]}/${args[1]}`;
    const change = JSON.parse(args.at(-1));
    const error = change.data?.rollback && read("faults")?.claim;
    if (error) {
        fs.writeFileSync(`${directory}/claim-refused`, "");
        console.error(error);
        process.exit(1);
    }
    write(name, merge(read(name), change));
}

/** The fault `stream` is a shell command that the input of the next copies passes through. */
function exec() {
    const [script, ...words] = args.slice(args.indexOf("--") + 2);
    const { stream, times = 0 } = read("faults") ?? {};
    const isDamaged = words[0] === "unpack" && times > 0;
    if (isDamaged) {
        write("faults", { stream, times: times - 1 });
    }
    const env = { ...process.env, DATA_ROOT: `${directory}/volume`, STATE_DIR: `${directory}/state` };
    const command = [script.replace("/scripts", env.SCRIPTS_DIR), ...words];
    const code = `${isDamaged ? `${stream} | ` : ""}sh "$@"`;
    process.exit(spawnSync("sh", ["-c", code, "sh", ...command], { env, stdio: "inherit" }).status);
}

const create = () => fs.appendFileSync(`${directory}/events`, `${JSON.parse(fs.readFileSync(0, "utf8")).message}\n`);
const remove = () => fs.rmSync(fileOf(`${args[0]}/${args[1]}`));

({ get, patch, exec, create, delete: remove })[verb]();
