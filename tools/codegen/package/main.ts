/** `npm run package`: the component as an npm package, for programs in TypeScript and JavaScript; prints where it is. */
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
