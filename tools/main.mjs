// The entry point of `npm run …`. Installs the locked dependencies if they are missing or outdated, then starts the
// TypeScript CLI. It is plain JavaScript without dependencies, because a fresh clone has none installed.
import { spawn, spawnSync } from "node:child_process";
import { createHash } from "node:crypto";
import { existsSync, readFileSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { fileURLToPath } from "node:url";

const root = join(dirname(fileURLToPath(import.meta.url)), "..");
const modules = join(root, "node_modules");
const stamp = join(modules, ".locked");

const [major, minor] = process.versions.node.split(".").map(Number);
if (major < 20 || (major === 20 && minor < 19)) {
    console.error(`Node.js 20.19 or later is needed; this is ${process.versions.node}.`);
    process.exit(1);
}

installDependencies();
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

/** Runs `npm ci` if the lockfile differs from the last installed one. The stamp is written only after success. */
function installDependencies() {
    const lockHash = createHash("sha256")
        .update(readFileSync(join(root, "package-lock.json")))
        .digest("hex");
    if (existsSync(stamp) && readFileSync(stamp, "utf8") === lockHash) {
        return;
    }
    console.error("- installing the locked npm packages");
    // The CLI needs the development packages even with NODE_ENV=production. On Windows, only a shell can start npm.
    const { status } = spawnSync("npm ci --include=dev --no-audit --no-fund --loglevel=error", {
        shell: true,
        cwd: root,
        stdio: ["ignore", 2, 2],
    });
    if (status !== 0) {
        process.exit(status ?? 1);
    }
    writeFileSync(stamp, lockHash);
}
