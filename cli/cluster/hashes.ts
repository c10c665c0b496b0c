/** Finds the members whose data differs, under alarm CORRUPT. Writes are refused then, so good members are at one revision. */
import type { View } from "./view";

/** The names of the answering members that differ from a majority. Undefined if no majority agrees. */
export async function wrongMembers({ cluster, members }: View): Promise<string[] | undefined> {
    const hashOf = async (name: string) => {
        const text = await cluster.etcdctl(name, ["endpoint", "hashkv", "--command-timeout=2m"], { seconds: 150 });
        // The first field is the endpoint.
        return text.slice(text.indexOf(","));
    };
    const names = members.filter(({ report }) => report?.hasQuorum).map(({ name }) => name);
    const hashes = await Promise.all(names.map(hashOf)).catch(() => []);
    const common = hashes.find((hash) => hashes.filter((each) => each === hash).length > members.length / 2);
    return common === undefined ? undefined : names.filter((_, index) => hashes[index] !== common);
}
