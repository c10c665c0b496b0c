import { BOOLEAN, type Settings } from "../values/setting";

export const PREFLIGHT = {
    preflightChecks: {
        ...BOOLEAN,
        default: true,
        description:
            "Check that the namespace exists, that no other stack owns the cluster, and that Kubernetes admits the pods",
        change: "has no effect on the cluster",
    },
} satisfies Partial<Settings>;
