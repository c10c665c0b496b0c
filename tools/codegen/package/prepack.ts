/** npm's `prepack` script: compiles the files that package.json lists in dist/. */
import * as path from "path";

import { CHECKOUT } from "../../support/paths";
import { compile } from "./compile";

compile(path.join(CHECKOUT, "dist"));
