// npm's `postpack` script. With the compiled library left in a checkout, a Pulumi.yaml without `main` would run that
// instead of index.ts, and `pulumi up` would offer to delete every resource.
import { rmSync } from "node:fs";
import { join } from "node:path";

for (const directory of ["components", "stacks"]) {
    rmSync(join(import.meta.dirname, "../../../dist", directory), { recursive: true, force: true });
}
