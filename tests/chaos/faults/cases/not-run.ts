/** Known faults that the matrix cannot inject, with the reasons. The report still lists them. */
import { notRun } from "../case";

export const NOT_RUN = [
    notRun("20", "clock skew", "a pod has no real-time clock of its own, and etcd is statically linked"),
    notRun("50", "power loss", "needs a file system that loses what was not synced"),
];
