/** The files of a new project. They hold no default of a setting, so an upgrade leaves nothing stale. */
import * as fs from "fs";
import * as path from "path";

import { packageDirectory, readManifest } from "../../support/version";

const PROGRAM = `// One etcd cluster, configured by \`pulumi config\`. To add to it, see node_modules/etcd-cluster/docs/project.md.
import { etcdStack } from "etcd-cluster";

const etcd = etcdStack();

export = { ...etcd.outputs };
`;

const projectFile = (name: string): string => `name: "${name}"
description: A highly available etcd cluster on Kubernetes.
runtime:
  name: nodejs
  options:
    tsconfig: tsconfig.pulumi.json
`;

const PULUMI_TSCONFIG = `// Pulumi skips the type check, which would take half of a preview's time. Editors and \`npx tsc\` run it.
{
  "extends": "./tsconfig.json",
  "compilerOptions": { "noCheck": true, "target": "ES2025" }
}
`;

const COMPILER_OPTIONS = {
    target: "ES2025",
    module: "nodenext",
    moduleResolution: "nodenext",
    // Without it, ts-node fails on a file in a subdirectory.
    rootDir: ".",
    types: ["node"],
    strict: true,
    skipLibCheck: true,
    noEmit: true,
};

const IGNORED = `node_modules/

# Snapshots and undo files hold etcd's data, a key decrypts its backups, and a report names the infrastructure.
*.db
*.db.gz*
*.db.enc
*.part
*-replaced-*.jsonl
*-unfinished-*.jsonl
*.key
*report.json
`;

const PRODUCTION = "Pulumi.production.yaml";

const TOOLS = ["@types/node", "ts-node", "typescript"];

const json = (value: object): string => `${JSON.stringify(value, undefined, 2)}\n`;

/** `source` is where npm gets this package. The package's bare name belongs to someone else on npm. */
export function projectFiles(name: string, source: string): Record<string, string> {
    const { peerDependencies, devDependencies: tested } = readManifest();
    // With these pins, a stack that moves here from a checkout keeps its providers' versions.
    const pinned = [...Object.keys(peerDependencies), ...TOOLS].map((each) => [each, tested[each]!] as const);
    const dependencies = Object.fromEntries([...pinned, ["etcd-cluster", source] as const].sort());
    return {
        "Pulumi.yaml": projectFile(name),
        [PRODUCTION]: fs.readFileSync(path.join(packageDirectory(), PRODUCTION), "utf8"),
        "index.ts": PROGRAM,
        "package.json": json({ private: true, main: "index.ts", dependencies }),
        "tsconfig.json": json({ compilerOptions: COMPILER_OPTIONS }),
        "tsconfig.pulumi.json": PULUMI_TSCONFIG,
        ".gitignore": IGNORED,
    };
}
