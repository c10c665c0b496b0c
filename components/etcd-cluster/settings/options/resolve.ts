/** Applies the defaults to valid arguments. */
import type * as pulumi from "@pulumi/pulumi";

import { derive } from "../../util/unresolved";
import { DEFAULT_IMAGES, ETCD_REPOSITORY, NODE_IMAGE, type DefaultImages } from "../formats/default-images";
import { EACH_SETTING } from "../topics";
import { mirrored, usesDefaultVersion } from "../topics/images";
import type { EtcdClusterArgs } from "../types";
import type { PlainArgs } from "../values/setting";
import type { EtcdOptions, Images, Options } from ".";

/** `checked` has the same values as `args`, with Outputs that resolve only if all arguments are valid. */
export function optionsFrom(
    args: EtcdClusterArgs,
    checked: EtcdClusterArgs = args,
    defaults: pulumi.Input<DefaultImages> = DEFAULT_IMAGES,
): Options {
    const options = EACH_SETTING.filter(([, { secret }]) => !secret).map(([key, setting]) => [
        key,
        setting.default === undefined && setting.option
            ? setting.option(checked)
            : (checked[key] ?? setting.default ?? setting.fallback),
    ]);
    const layouts = EACH_SETTING.flatMap(([key, { layout }]) => (layout ? [[key, layout.facts(args)]] : []));
    const values = Object.fromEntries(options) as Partial<Options> & { version: pulumi.Input<string> };
    if (usesDefaultVersion(args)) {
        values.version = derive(defaults, (plain) => plain.version);
    }
    return {
        ...values,
        layout: Object.fromEntries(layouts),
        images: selectImages(checked, values.version, defaults),
    } as Options;
}

export const resolve = (args: PlainArgs): EtcdOptions => optionsFrom(args) as EtcdOptions;

/** Chooses each image: the user's, or else the stack's default. */
function selectImages(
    args: EtcdClusterArgs,
    version: pulumi.Input<string>,
    defaults: pulumi.Input<DefaultImages>,
): Images {
    const byDefault = (key: keyof DefaultImages): pulumi.Input<string> => derive(defaults, (plain) => plain[key]);
    const etcd = derive(version, (plain) => `${ETCD_REPOSITORY}:v${plain}`);
    // If one field of `backup` is an Output, the validation has turned the whole object into one.
    const fromBackup = (field: "image" | "nodeImage", fallback: pulumi.Input<string>): pulumi.Input<string> =>
        derive({ backup: args.backup, fallback }, (plain) => plain.backup?.[field] ?? plain.fallback);
    return {
        version,
        etcd: args.image ?? mirrored(args, etcd),
        kubectl: args.kubectlImage ?? mirrored(args, byDefault("kubectl")),
        rclone: fromBackup("image", mirrored(args, byDefault("rclone"))),
        // This image runs only the package's own program, so it follows the package.
        node: fromBackup("nodeImage", mirrored(args, NODE_IMAGE)),
    };
}
