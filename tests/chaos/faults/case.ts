/** The definition of a fault matrix case. */
import type { Settings } from "../../support/e2e/stack";
import type { World } from "./world";

export interface Case {
    /** A short, stable ID that names the case in the report and for `--only`. */
    id: string;
    /** The fault, in a few words. */
    title: string;
    /** How the fault is injected. */
    injected: string;
    /** Whether `npm test -- all` runs the case. */
    core?: boolean;
    /** The cluster's settings; the default is three members. Consecutive cases with equal settings share a cluster. */
    settings?: Settings;
    /** Whether the case needs its own cluster, because it expects a fresh one or leaves a different one behind. */
    alone?: boolean;
    /**
     * Stops the clients a second before the fault, because a cluster that loses its quorum may lose its last writes.
     */
    quiet?: boolean;
    /** The commit of the program that creates the cluster; the default is this checkout. */
    commit?: string;
    /** Returns the reason if the case cannot run on this machine. */
    unavailable?: () => string | undefined;
    /**
     * Injects the fault, heals it, and asserts what is specific to this case; `World` asserts the common invariants.
     * May return a note for the report.
     */
    run(world: World): Promise<string | void>;
}
