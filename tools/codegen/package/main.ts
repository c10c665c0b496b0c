/** `npm run package`: packs the component for TypeScript and JavaScript programs, and prints the tarball's path. */
import * as path from "path";

import { CHECKOUT } from "../../support/paths";
import { npmPackage } from "./npm-package";

try {
    console.log(path.relative(process.cwd(), npmPackage(path.join(CHECKOUT, "dist"))));
} catch (error) {
    console.error((error as Error).message);
    process.exitCode = 1;
}
