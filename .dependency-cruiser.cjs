// The layers of the product, which `npm run lint` enforces. Type imports count too.
const COMPONENT = "components/etcd-cluster/";

/**
 * One rule for each layer of a directory. The rows run from the top down, and a name matches a file or a subdirectory.
 * An entry may import only from lower rows.
 */
function layers(directory, rows) {
    const pattern = (names) => `^${directory}(${names.join("|")})(/|\\.ts$)`;
    return rows.flatMap((row, index) =>
        row.map((name) => ({
            name: `layers-of-${directory.split("/").at(-2) ?? "the-product"}`,
            severity: "error",
            from: { path: pattern([name]) },
            to: { path: pattern(rows.slice(0, index + 1).flat()), pathNot: pattern([name]) },
        })),
    );
}

const forbid = (name, from, to) => ({ name, severity: "error", from, to });

module.exports = {
    forbidden: [
        forbid("no-cycle-between-files", {}, { circular: true }),
        { ...forbid("no-cycle-between-directories", {}, { circular: true }), scope: "folder" },

        ...layers("", [["tests"], ["tools"], ["cli"], ["stacks"], ["components"], ["backup-restore"], ["etcd-client"]]),
        ...layers(COMPONENT, [
            ["index", "for-cli", "for-stacks"],
            ["cluster"],
            ["update"],
            ["resources", "new-pod"],
            ["settings"],
            ["contract"],
            ["names", "util"],
        ]),
        ...layers(`${COMPONENT}update/`, [
            ["arguments", "guards", "preflight", "patches", "resume"],
            ["api", "engine"],
        ]),
        ...layers(`${COMPONENT}settings/`, [
            ["validation"],
            ["checks"],
            ["options"],
            ["topics"],
            ["formats"],
            ["values"],
            ["types"],
        ]),
        ...layers("cli/", [
            ["main"],
            ["program"],
            ["features"],
            ["procedures", "recovery"],
            ["command-line", "diagnosis"],
            ["backups", "stack"],
            ["cluster"],
            ["support"],
            ["terminal"],
        ]),
        ...layers("backup-restore/", [
            ["main"],
            ["commands"],
            ["restore"],
            ["record", "choice"],
            ["replay", "steps"],
            ["contents"],
            ["store", "etcd"],
            ["contract", "kubernetes", "work-directory"],
            ["catalogue"],
            ["support", "quantity"],
        ]),

        forbid("cli-uses-its-entry-point", { path: "^cli/" }, { path: `^${COMPONENT}(?!for-cli\\.ts)` }),
        forbid(
            "backup-restore-is-known-by-its-contract",
            { path: "^(cli|components|stacks)/" },
            { path: "^backup-restore/(?!contract\\.ts)" },
        ),
        // The files of stacks/ that the command loads must not load the SDK, so they use the command's entry point.
        forbid("stacks-use-an-entry-point", { path: "^stacks/" }, { path: `^${COMPONENT}(?!for-(stacks|cli)\\.ts)` }),
        forbid(
            "settings-load-no-sdk",
            { path: `^${COMPONENT}(settings/|new-pod/|names\\.ts|for-cli\\.ts|util/unresolved\\.ts)` },
            {
                path: `node_modules/|^(https?|http2|child_process)$|^${COMPONENT}(update|resources|util/(awaiting|hooks|sdk-internals))`,
                // These are small and have no dependencies, so the command still starts quickly.
                pathNot: "node_modules/(damerau-levenshtein|tzdata)/",
                dependencyTypesNot: ["type-only"],
            },
        ),
        forbid(
            "resources-ask-no-api-server",
            { path: `^${COMPONENT}resources/` },
            { path: "node_modules/@kubernetes/client-node/", dependencyTypesNot: ["type-only"] },
        ),
    ],
    options: {
        tsPreCompilationDeps: true,
        doNotFollow: { path: "node_modules" },
        enhancedResolveOptions: { exportsFields: ["exports"], conditionNames: ["require", "import", "default"] },
    },
};
