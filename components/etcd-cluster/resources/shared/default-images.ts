/** Remembers the default images of a stack's first update, so that a newer package changes none of them. */
import { DEFAULT_IMAGES, FORMAT_5_IMAGES, type DefaultImages } from "../../settings/formats/default-images";
import { known } from "../../util/awaiting";
import type { Context } from "./context";
import { remember } from "./remember";

/** The Stash's value is unknown only if this run does not create it. */
export async function registerDefaultImages(context: Context): Promise<DefaultImages> {
    const first = context.isFirst.then((isFirst) => (isFirst ? DEFAULT_IMAGES : FORMAT_5_IMAGES));
    return (await known<DefaultImages>(remember(context, "default-images", first))) ?? first;
}
