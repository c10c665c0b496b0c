import * as pulumi from "@pulumi/pulumi";

import { DEFAULT_IMAGES, FORMAT_5_IMAGES, type DefaultImages } from "../../settings/formats/default-images";
import { known } from "../../util/awaiting";
import { PERMANENT, type Context } from "./context";

/** Keeps the first value of `input` in the stack's state. */
export const remember = <T>({ name, parent }: Context, role: string, input: pulumi.Input<T>): pulumi.Output<T> =>
    new pulumi.Stash(`${name}-${role}`, { input }, { parent, ignoreChanges: ["input"], ...PERMANENT })
        .output as pulumi.Output<T>;

/**
 * Remembers the default images of a stack's first update, so that a newer package changes none of them. The Stash's value is
 * unknown only if this run does not create it. Otherwise nothing uses the images before `check` has accepted them.
 */
export async function registerDefaultImages(
    context: Context,
    check: (images: DefaultImages) => Promise<void>,
): Promise<DefaultImages> {
    const first = context.isFirst.then((isFirst) => (isFirst ? DEFAULT_IMAGES : FORMAT_5_IMAGES));
    const images = await known<DefaultImages>(remember(context, "default-images", first));
    if (!images) {
        return first;
    }
    await check(images);
    return images;
}
