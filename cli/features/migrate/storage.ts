/** The steps that move the members to other volumes. */
import { confirmationOf, type StorageTarget } from "../../../components/etcd-cluster/for-cli";
import type { Procedure, Settings } from "../../procedures/procedure";
import { UsageError } from "../../terminal/errors";
import { quoted } from "../../terminal/output";

/** An option that is absent keeps its setting, and an empty one removes it. */
export interface StorageOptions {
    class?: string;
    size?: string;
    selector?: string;
}

export function storageMigration({ class: storageClass, size, selector }: StorageOptions): Procedure {
    const flags = Object.entries({ "--class": storageClass, "--size": size, "--selector": selector }).flatMap(
        ([flag, value]) => (value === undefined ? [] : [flag, quoted(value)]),
    );
    if (flags.length === 0) {
        throw new UsageError("say which volumes to move to, with --class, --size or --selector");
    }
    const changes: Partial<StorageTarget> = {
        ...(storageClass !== undefined && { storageClass: storageClass.trim() || undefined }),
        ...(size && { storageSize: size }),
        ...(selector !== undefined && { storageSelector: parseLabels(selector) }),
    };
    const goal = (settings: Settings) => confirmationOf({ ...settings, ...changes });
    return {
        subject: "storage",
        command: ["migrate storage", ...flags].join(" "),
        goal,
        warning:
            "The old volumes are released afterwards, and Kubernetes may delete them. If this is interrupted, run it again promptly: the StatefulSet may be missing until then.",
        next(settings) {
            const target = goal(settings);
            if (confirmationOf(settings) !== target) {
                return {
                    effect: `A new volume is tested, and then the members move to volumes of ${target}, one at a time.`,
                    settings: { ...settings, ...changes, confirmStorageMigration: target },
                };
            }
            return settings.confirmStorageMigration === undefined
                ? undefined
                : {
                      effect: "The migration's Jobs and permissions are removed. No member restarts.",
                      settings: { ...settings, confirmStorageMigration: undefined },
                      isLast: true,
                  };
        },
    };
}

function parseLabels(selector: string): Record<string, string> | undefined {
    const pairs = selector.split(",").filter((pair) => pair.trim() !== "");
    const labels = pairs.map((pair) => pair.split("=").map((part) => part.trim()));
    if (labels.some((label) => label.length !== 2)) {
        throw new UsageError(`--selector ${selector} is not a list of labels, such as disk=ssd,zone=a`);
    }
    return labels.length === 0 ? undefined : (Object.fromEntries(labels) as Record<string, string>);
}
