/** Finds why an awaited Job has failed. The provider shows that too, but among every passing state of the Job's pod. */
import { listEvents, listJobPods, type ApiServer } from "../api/api-server";
import { kubectlFor } from "../api/commands";

/** The cause and the next step. Undefined if the Job has not failed, as after Ctrl-C, or if refused-job.ts has reported it. */
export async function explainFailure(api: ApiServer, namespace: string, name: string): Promise<string | undefined> {
    const job = await api.batch.readNamespacedJob({ name, namespace });
    const reported = (await listEvents(api, job)).find(({ reason }) => reason === "Failed");
    if (reported) {
        return `the Job ${name} failed: ${reported.message}`;
    }
    const failure = job.status?.conditions?.find(({ type }) => type === "Failed" || type === "FailureTarget");
    if (!failure || job.spec?.activeDeadlineSeconds === 1) {
        return undefined;
    }
    const ended = (await listJobPods(api, job))
        .flatMap(({ status }) => [...(status?.initContainerStatuses ?? []), ...(status?.containerStatuses ?? [])])
        .map(({ state }) => state?.terminated)
        .find((state) => state?.exitCode);
    // Without a message of its own, a container leaves the end of its log.
    const lastLine = ended?.message?.trim().split("\n").at(-1) ?? "no message";
    const cause = ended ? `${lastLine} (${ended.reason}, exit code ${ended.exitCode})` : failure.message;
    return `the Job ${name} failed: ${cause}. Fix the cause and run pulumi up again. For details: ${kubectlFor(api, namespace)} describe job ${name}`;
}
