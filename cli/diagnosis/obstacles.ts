/** The findings about what would keep a member from returning after a drain or a crash, or makes its certificate unsafe. */
import { REFRESHING_UPDATE, type Obstacle } from "../../components/etcd-cluster/for-cli";
import { publishedSettings, type View } from "../cluster/view";
import { SAFE, type Finding } from "./finding";

const IDS: Record<Obstacle["kind"], string> = {
    admission: "pod-would-be-refused",
    missing: "mounted-object-missing",
    certificate: "certificate-unusable",
    "common-name": "certificate-names-user",
};

export function obstacleFinding(view: View, kind: Obstacle["kind"]): Finding | undefined {
    const obstacle = view.obstacles?.find((each) => each.kind === kind);
    if (!obstacle) {
        return undefined;
    }
    const { cause, remedy, manual } = obstacle;
    const isUnsafe = kind === "common-name";
    return {
        id: IDS[kind],
        problem: `${isUnsafe ? "Clients can gain access" : "A member could not return after a restart"}: ${cause}.`,
        data: SAFE,
        advice: isUnsafe ? remedy : `Drain no node, and start no recovery. ${remedy}`,
        next: nextCommand(view, obstacle),
        manual,
    };
}

function nextCommand(view: View, { kind, secret }: Obstacle): string {
    const { cluster } = view;
    if (secret === undefined) {
        return kind === "missing" ? REFRESHING_UPDATE : "pulumi up";
    }
    const { tls, tlsMigration } = publishedSettings(view);
    // Pulumi writes a generated certificate again. Whoever changed its Secret now owns the fields, so that is deleted first.
    return tls === "generated" && !tlsMigration
        ? `${cluster.kubectlCommand(`delete secret ${secret}`)} && ${REFRESHING_UPDATE}`
        : cluster.kubectlCommand(`describe secret ${secret}`);
}
