import { warning, type FeatureCheck } from "./findings";

export const REPLACEMENT_CHECKS: FeatureCheck[] = [
    warning(["affinity", "memberAffinity", "pod"], ({ replaceLostMemberAfter, affinity, memberAffinity, pod }) => {
        const isRequired = [memberAffinity, pod.affinity].some(
            (own) => own?.podAntiAffinity?.requiredDuringSchedulingIgnoredDuringExecution?.length,
        );
        return (
            replaceLostMemberAfter !== "off" &&
            affinity !== "hard" &&
            !isRequired &&
            `replaceLostMemberAfter is set, but affinity is ${affinity}: a replaced member may get its volume on a node that has one already, and the loss of that node would then destroy the quorum. Set affinity to hard.`
        );
    }),
];
