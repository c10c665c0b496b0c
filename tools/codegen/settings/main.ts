/** `npm run generate`: writes the files that derive from the settings and the commands. With --check, it only fails if one is out of date. */
import * as fs from "fs";
import * as path from "path";

import { CHECKOUT } from "../../support/paths";
import { argumentTypes, TYPES_DIRECTORY } from "./argument-types";
import { commandsPage } from "./commands-page";
import { configurationPage } from "./configuration-page";
import { pulumiYaml } from "./pulumi-yaml";
import { schema } from "./schema";

/** The types come first, because the schema is inferred from them. */
const FILES: Record<string, (text: string) => string | Promise<string>> = {
    [`${TYPES_DIRECTORY}/index.ts`]: argumentTypes,
    "Pulumi.yaml": pulumiYaml,
    "docs/configuration.md": configurationPage,
    "docs/commands.md": commandsPage,
    "components/schema.json": schema,
};

async function main(check: boolean): Promise<void> {
    for (const [name, generate] of Object.entries(FILES)) {
        const file = path.join(CHECKOUT, name);
        const text = fs.existsSync(file) ? fs.readFileSync(file, "utf8") : "";
        const generated = await generate(text);
        if (text === generated) {
            continue;
        }
        if (check) {
            console.error(`${name} is out of date. Run npm run generate.`);
            process.exitCode = 1;
        } else {
            fs.writeFileSync(file, generated);
            console.log(`- wrote ${name}`);
        }
    }
}

void main(process.argv.includes("--check"));
