/** Runs `work` on each item, at most `jobs` at a time. `job` is the number of the worker, starting at 0. */
export async function inParallel<T>(
    items: T[],
    jobs: number,
    work: (item: T, job: number) => Promise<void>,
): Promise<void> {
    const queue = [...items];
    const worker = async (_: unknown, job: number) => {
        for (let item = queue.shift(); item !== undefined; item = queue.shift()) {
            await work(item, job);
        }
    };
    await Promise.all(Array.from({ length: jobs }, worker));
}
