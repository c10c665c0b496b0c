/** How the Jobs that create the applications' users get them: the rollout, and a restore. */
import type * as k8s from "@pulumi/kubernetes";
import * as pulumi from "@pulumi/pulumi";

import { SECRET_MODE } from "../pods/volumes";

export interface Logins {
    /** The Secret that lists the users. */
    secretName: pulumi.Input<string>;
    users: pulumi.Output<string>[];
    /** A hash of the setting `clients`. */
    fingerprint: pulumi.Input<string>;
}

/** Identifies the desired users and permissions without their passwords; see scripts/job/logins.sh. */
export const loginsVariable = (logins?: Logins): pulumi.Output<string> | undefined =>
    logins && pulumi.all([logins.fingerprint, ...logins.users]).apply((words) => words.join(" "));

/** The list of users. Empty without `clients`. */
export function userListVolume(logins?: Logins): {
    mounts: k8s.types.input.core.v1.VolumeMount[];
    volumes: k8s.types.input.core.v1.Volume[];
} {
    if (logins === undefined) {
        return { mounts: [], volumes: [] };
    }
    return {
        mounts: [{ name: "clients", mountPath: "/secrets/clients", readOnly: true }],
        volumes: [{ name: "clients", secret: { secretName: logins.secretName, defaultMode: SECRET_MODE } }],
    };
}
