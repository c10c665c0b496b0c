/** The courier of `recoverStore`. Its volumes are read-only, and get other names than those of the stack's own store. */
import type * as k8s from "@pulumi/kubernetes";

import type { Backup } from "../../settings/formats/backup";
import type { Options, OptionsIn } from "../../settings/options";
import type { JOB_KEYS } from "../pods/job-pod";
import { variables, type Variables } from "../pods/variables";
import { courier } from "./archiver-containers";
import { storeVolumes, WORK } from "./store-pod";

type Container = k8s.types.input.core.v1.Container;
type Mount = k8s.types.input.core.v1.VolumeMount;
type Volume = k8s.types.input.core.v1.Volume;

/** The name of the cluster in that store. */
export const sourceName = ({ recoverStore, name }: Options<"recoverStore">): string => recoverStore!.name ?? name;

export function sourceCourier(
    options: OptionsIn<[...typeof JOB_KEYS, "recoverStore"]>,
    env: Variables,
): { container: Container; volumes: Volume[] } {
    const backup = options.recoverStore as Backup;
    const others = env.filter((variable) => variable.name !== "SET_NAME");
    const identity = variables({ SET_NAME: sourceName(options), STORE: "source" });
    const container = courier({ ...options, backup }, [...others, ...identity]);
    const own = storeVolumes(backup).filter(({ mount }) => mount !== WORK);
    const readOnly = (volume: Volume): Volume => ({
        ...volume,
        name: `source-${volume.name as string}`,
        ...(volume.persistentVolumeClaim && { persistentVolumeClaim: { claimName: backup.volume!, readOnly: true } }),
    });
    const volumeMounts = (container.volumeMounts as Mount[]).map((mount) =>
        own.some((each) => each.mount.name === mount.name)
            ? { ...mount, name: `source-${mount.name as string}`, readOnly: true }
            : mount,
    );
    return {
        container: { ...container, name: "source-courier", volumeMounts },
        volumes: own.map(({ volume }) => readOnly(volume)),
    };
}
