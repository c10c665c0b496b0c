/** Builds the programs in examples/clients/ with their libraries, so that a test can run them without internet access. */
import * as fs from "fs";
import * as path from "path";

import { hashOfFiles } from "../support/hash";
import { cacheDirectory, CHECKOUT } from "../support/paths";
import { must } from "../support/run";
import { fill } from "./build";

const EXAMPLES = "examples/clients";
const PROGRAMS = ["orders.sh", "orders.go", "orders.cjs", "Orders.java", "orders.py"];
const WORKER_FILES = ["worker.go", "worker.cjs", "Worker.java", "worker_grpc.py", "worker_gateway.py"];
/** The mount path of the client Secret. The lookbehind skips import paths such as go.etcd.io/etcd/client. */
const MOUNTED = /(?<![\w.])\/etcd\//g;

const LIBRARIES = { go: "go.etcd.io/etcd/client/v3@v3.7.5", js: "etcd3@1.1.2" };
const PYTHON = ["requests==2.34.2", "etcd-sdk-python==0.0.7", "grpcio==1.86.1", "protobuf==7.37.1"];
const JAVA = { group: "io.etcd", artifact: "jetcd-core", version: "0.8.7" };

/** The command that runs each language's program, from the directory that {@link clientPrograms} returns. */
export const COMMANDS: Record<string, string[]> = {
    sh: ["sh", "-eu", "orders.sh"],
    go: ["./orders"],
    js: ["node", "orders.cjs"],
    java: ["java", "-cp", "java/*", "Orders.java"],
    python: ["env", "PYTHONPATH=python", "python3", "orders.py"],
};

/** The same for the long-running programs in examples/clients/workers/. */
export const WORKERS: Record<string, string[]> = {
    go: ["./worker"],
    node: ["node", "worker.cjs"],
    java: ["java", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-cp", "java/*:classes", "Worker"],
    python: ["env", "PYTHONPATH=python", "python3", "worker_grpc.py"],
    gateway: ["env", "PYTHONPATH=python", "python3", "worker_gateway.py"],
};

/**
 * Returns a cached directory with the built programs. They read the client Secret from its `etcd` subdirectory, which the caller fills.
 * Throws with the package manager's output if a library cannot be installed.
 */
export async function clientPrograms(): Promise<string> {
    const files = [...PROGRAMS, ...WORKER_FILES.map((name) => `workers/${name}`)];
    const sources = [path.relative(CHECKOUT, __filename), ...files.map((name) => `${EXAMPLES}/${name}`)];
    const folder = cacheDirectory("tools", `client-programs-${hashOfFiles(CHECKOUT, sources).slice(0, 12)}`);
    if (!fs.existsSync(folder)) {
        await fill(folder, `fetching the libraries of ${EXAMPLES}`, (work) => build(work, `${folder}/etcd/`));
    }
    return folder;
}

async function build(work: string, secretPath: string): Promise<void> {
    const write = (name: string, content: string) => fs.writeFileSync(path.join(work, name), content);
    for (const name of PROGRAMS) {
        write(name, fs.readFileSync(path.join(CHECKOUT, EXAMPLES, name), "utf8").replace(MOUNTED, secretPath));
    }
    for (const name of WORKER_FILES) {
        fs.copyFileSync(path.join(CHECKOUT, EXAMPLES, "workers", name), path.join(work, name));
    }
    const run = (...argv: string[]) => must(argv, { cwd: work });
    await run("npm", "install", "--no-audit", "--no-fund", "--silent", "--prefix", ".", LIBRARIES.js);
    await run("python3", "-m", "pip", "install", "--quiet", "--target", "python", ...PYTHON);
    await run("go", "mod", "init", "orders");
    await run("go", "get", LIBRARIES.go);
    await run("go", "build", "-o", "orders", "orders.go");
    await run("go", "build", "-o", "worker", "worker.go");
    write("pom.xml", pom());
    await run("mvn", "--batch-mode", "--quiet", "dependency:copy-dependencies", "-DoutputDirectory=java");
    await run("javac", "-cp", "java/*", "-d", "classes", "Worker.java");
}

function pom(): string {
    const { group, artifact, version } = JAVA;
    return `<project xmlns="http://maven.apache.org/POM/4.0.0">
    <modelVersion>4.0.0</modelVersion>
    <groupId>local</groupId><artifactId>orders</artifactId><version>1</version>
    <dependencies>
        <dependency><groupId>${group}</groupId><artifactId>${artifact}</artifactId><version>${version}</version></dependency>
    </dependencies>
</project>
`;
}
