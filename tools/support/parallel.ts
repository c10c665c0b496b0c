/** Does `work` for each, so many at a time. It is told which of the jobs it is, from 0. */
export async function inParallel<T>(
    each: T[],
    jobs: number,
    work: (item: T, job: number) => Promise<void>,
): Promise<void> {
    const open = [...each];
    const worker = async (_: unknown, job: number) => {
        for (let item = open.shift(); item !== undefined; item = open.shift()) {
            await work(item, job);
        }
    };
    await Promise.all(Array.from({ length: jobs }, worker));
}
