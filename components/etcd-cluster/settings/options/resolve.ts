/** Applies the defaults to valid arguments. */
import type { DefaultImages } from "../formats/default-images";
import { EACH_SETTING } from "../topics";
import type { EtcdClusterArgs } from "../types";
import type { PlainArgs } from "../values/setting";
import type { EtcdOptions, Options } from ".";
import { selectImages } from "./images";

/** `checked` has the same values as `args`, with Outputs that resolve only if all arguments are valid. */
export function optionsFrom(
    args: EtcdClusterArgs,
    checked: EtcdClusterArgs = args,
    defaults?: Promise<DefaultImages>,
): Options {
    const options = EACH_SETTING.filter(([, { secret }]) => !secret).map(([key, setting]) => [
        key,
        setting.default === undefined && setting.option
            ? setting.option(checked)
            : (checked[key] ?? setting.default ?? setting.fallback),
    ]);
    const layouts = EACH_SETTING.flatMap(([key, { layout }]) => (layout ? [[key, layout.facts(args)]] : []));
    return {
        ...Object.fromEntries(options),
        layout: Object.fromEntries(layouts),
        images: selectImages(checked, defaults),
    } as Options;
}

export const resolve = (args: PlainArgs): EtcdOptions => optionsFrom(args) as EtcdOptions;
