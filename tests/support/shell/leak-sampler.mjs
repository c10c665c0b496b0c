// Worker thread that repeatedly scans every command line in the sandbox for forbidden strings.
import * as fs from "node:fs";
import { parentPort } from "node:worker_threads";

/** Milliseconds between scans. The pause grows when scans are slow, so that they use at most SHARE of a core. */
const INTERVAL = 15;
const SHARE = Number(process.env.LEAK_WATCH_SHARE ?? 0.1);
let needles = [];

parentPort.on("message", (message) => {
    if (message === "look") {
        look();
        parentPort.postMessage({ looked: true });
    } else {
        needles = message;
    }
});

/** The command line of a process, with spaces between the arguments. Empty if the process has exited. */
function commandLine(pid) {
    try {
        return fs.readFileSync(`/proc/${pid}/cmdline`, "utf8").replaceAll("\0", " ");
    } catch {
        return "";
    }
}

function look() {
    for (const pid of fs.readdirSync("/proc")) {
        const line = /^\d+$/.test(pid) ? commandLine(pid) : "";
        if (needles.some((needle) => line.includes(needle))) {
            parentPort.postMessage({ leak: line });
        }
    }
}

function watch() {
    const began = performance.now();
    look();
    setTimeout(watch, Math.max(INTERVAL, (performance.now() - began) / SHARE));
}

watch();
