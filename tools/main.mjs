// The entry point of `npm run …`. Installs the locked dependencies if they are missing or outdated, then starts the
// TypeScript CLI. It is plain JavaScript without dependencies, because a fresh clone has none installed.
import { spawn, spawnSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { fileURLToPath } from "node:url";

const root = join(dirname(fileURLToPath(import.meta.url)), "..");

if (parseInt(process.versions.node) < 26) {
    console.error(`Node.js 26 or later is needed; this is ${process.versions.node}.`);
    process.exit(1);
}

if (process.platform === "win32") {
    console.error(
        "On Windows, this command needs WSL 2 (https://learn.microsoft.com/windows/wsl/install).\n" +
            "Install Node.js inside WSL 2, clone the repository there, and run the command again.",
    );
    process.exit(1);
}

if (!isInstalled()) {
    installDependencies();
}
const child = spawn(process.execPath, ["--import", "tsx", join(root, "tools/cli/main.ts"), ...process.argv.slice(2)], {
    cwd: root,
    stdio: "inherit",
    // So that the duration of a command includes the install.
    env: { ...process.env, COMMAND_STARTED: String(Math.round(performance.timeOrigin)) },
});
// A signal may reach only this process or the whole group. The child treats signals within two seconds as one.
for (const signal of ["SIGINT", "SIGTERM"]) {
    process.on(signal, () => child.kill(signal));
}
child.on("close", (status) => process.exit(status ?? 130));

/**
 * Whether node_modules matches the lockfile. npm lists the packages in a hidden lockfile after a successful install.
 * `npm install --package-lock-only` rewrites that file too, so the versions come from the packages themselves.
 */
function isInstalled() {
    const locked = readJson("package-lock.json")?.packages;
    const installed = readJson("node_modules/.package-lock.json")?.packages;
    if (!locked || !installed) {
        return false;
    }
    const required = Object.keys(locked).filter((directory) => isDependency(directory) && !locked[directory].optional);
    const present = Object.keys(installed).filter(isDependency);
    return [...new Set([...required, ...present])].every((directory) => {
        const entry = locked[directory];
        // Some packages write "v1.2.3", which the lockfile records as "1.2.3".
        const version = readJson(`${directory}/package.json`)?.version?.replace(/^v/, "");
        return entry && version && (entry.link || version === entry.version) && isForThisMachine(entry);
    });
}

/** A lockfile also lists the project and its workspaces. */
function isDependency(directory) {
    return directory.includes("node_modules/");
}

/** Undefined if the file is missing or damaged. */
function readJson(file) {
    try {
        return JSON.parse(readFileSync(join(root, file), "utf8"));
    } catch {
        return undefined;
    }
}

/** Native packages may come from another system that shares the checkout, such as Windows beside WSL. */
function isForThisMachine({ os = [process.platform], cpu = [process.arch] }) {
    return os.includes(process.platform) && cpu.includes(process.arch);
}

function installDependencies() {
    console.error("- installing the locked npm packages");
    // The CLI needs the development packages even with NODE_ENV=production.
    const args = ["ci", "--include=dev", "--no-audit", "--no-fund", "--loglevel=error"];
    const { status, error } = spawnSync("npm", args, { cwd: root, stdio: ["ignore", 2, 2] });
    if (error) {
        throw error;
    }
    if (status !== 0) {
        process.exit(status ?? 1);
    }
}
