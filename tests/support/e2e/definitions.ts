// Kinds of others that the API server knows for a while: definitions of custom resources.
import * as path from "path";

import { kubectl } from "./kubectl";
import { waitFor } from "../shell/wait";

/** The API server knows these kinds from now on. `types` are `plural.group`; in `folder` each is a file called `group_plural.yaml`. */
export async function define(folder: string, types: string[]): Promise<void> {
    const files = types.flatMap((type) => {
        const [plural, ...group] = type.split(".");
        return ["-f", path.join(folder, `${group.join(".")}_${plural}.yaml`)];
    });
    await kubectl("apply", "--server-side", ...files);
    // kubectl gives up at once on a definition that is so new that it has no conditions at all.
    const established = async () => {
        await kubectl("wait", "--for=condition=Established", "--timeout=60s", ...types.map((type) => `crd/${type}`));
        // Discovery tells of them a moment later.
        await kubectl("get", types.join(), "--all-namespaces");
        return true;
    };
    await waitFor(`the definitions of ${types.join(", ")}`, established, { interval: 1000 });
}

/** It knows them no more, and all of them are gone. */
export async function undefine(types: string[]): Promise<void> {
    await kubectl("delete", "crd", "--ignore-not-found", ...types);
}
