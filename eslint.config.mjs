import prettier from "eslint-config-prettier";
import tseslint from "typescript-eslint";

const STYLE = [
    {
        selector:
            "ExpressionStatement > :matches(AwaitExpression, UnaryExpression[operator='void']) > :matches(LogicalExpression, ConditionalExpression)",
        message: "Use if for a side effect.",
    },
    {
        selector: "AwaitExpression > LogicalExpression[operator='&&']",
        message: "Use if in place of await (a && b()).",
    },
    {
        selector: "VariableDeclarator[id.type='ArrayPattern'][init.type='ArrayExpression']",
        message: "Declare each variable by itself.",
    },
];

/** Shell code and paths in a pod are strings, which no import shows. */
const POD_PATH = String.raw`/(^|[^\w.])\u002F(scripts|state|secrets|var)\u002F/`;
const ONLY_ENTRY_POINTS = [
    "Identifier[name='execArguments']",
    "ArrayExpression > Literal[value='exec']",
    `:matches(Literal[value=${POD_PATH}], TemplateElement[value.raw=${POD_PATH}])`,
    "TemplateElement[value.raw=/ -- \\S*sh /]",
].map((selector) => ({
    selector,
    message: "Call an entry point of components/etcd-cluster/contract/entry-points.ts.",
}));

export default tseslint.config(
    // Only installed and generated code is ignored.
    { ignores: ["node_modules/", "dist/"] },
    ...tseslint.configs.recommended,
    prettier,
    {
        rules: {
            "@typescript-eslint/no-unused-vars": ["error", { argsIgnorePattern: "^_" }],
            eqeqeq: ["error", "always"],
            "no-restricted-imports": [
                "error",
                ...["assert", "node:assert", "assert/strict"].map((name) => ({
                    name,
                    message: 'Import "node:assert/strict". The legacy mode takes "2379" for 2379.',
                })),
            ],
        },
    },
    {
        files: ["tools/**"],
        rules: { "no-restricted-imports": ["error", { patterns: ["**/tests/**"] }] },
    },
    {
        files: ["{backup-restore,cli,components,etcd-client,stacks}/**/*.ts"],
        rules: {
            "no-restricted-syntax": ["error", ...STYLE],
        },
    },
    {
        files: ["cli/**/*.ts"],
        ignores: [
            // These call the entry points.
            "cli/cluster/cluster.ts",
            "cli/backups/archiver.ts",
            // These work with pods of any contract version.
            "cli/features/{connect/command,etcdctl/command,snapshot/save}.ts",
            // These pods are not members.
            "cli/features/{check/client,migrate/chart/source}.ts",
        ],
        rules: { "no-restricted-syntax": ["error", ...STYLE, ...ONLY_ENTRY_POINTS] },
    },
    { files: ["**/*.cjs", "cli/bin/etcd-cluster"], rules: { "@typescript-eslint/no-require-imports": "off" } },
    {
        // A component that prints bypasses the engine; pulumi.log reaches every front end.
        files: ["{archiver,components,etcd-client,stacks}/**/*.ts", "index.ts"],
        rules: { "no-console": "error" },
    },
    {
        // The compiler accepts any value in a template string or a condition, even one that may be an Output.
        files: ["{archiver,components/etcd-cluster,etcd-client}/**/*.ts"],
        languageOptions: { parserOptions: { projectService: true } },
        rules: {
            "@typescript-eslint/restrict-template-expressions": "error",
            "@typescript-eslint/strict-boolean-expressions": [
                "error",
                {
                    allowNullableBoolean: true,
                    allowNullableString: true,
                    allowNullableNumber: true,
                    allowNullableEnum: true,
                },
            ],
        },
    },
);
