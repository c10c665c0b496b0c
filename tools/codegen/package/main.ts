/** `npm run package`: packs the component for TypeScript and JavaScript programs, and prints the tarball's path. */
import * as path from "path";

import { CHECKOUT } from "../../support/paths";
import { npmPackage } from "./npm-package";

npmPackage(path.join(CHECKOUT, "dist")).then(
    (file) => console.log(path.relative(process.cwd(), file)),
    (error: Error) => {
        console.error(error.message);
        process.exitCode = 1;
    },
);
