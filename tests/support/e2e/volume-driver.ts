// Simulates a storage driver that expands volumes. It only updates PVC status, so no disk grows. The API server still
// decides whether a PVC may request more.
interface Claim {
    metadata: { name: string };
    spec: { resources: { requests: { storage: string } } };
    status: { capacity?: { storage: string } };
}

export class VolumeDriver {
    /** `kubectl` must run in the PVCs' namespace. */
    constructor(private readonly kubectl: (...args: string[]) => Promise<string>) {}

    /** The requested size of each PVC, by name. */
    async asked(): Promise<Record<string, string>> {
        const claims = await this.claims();
        return Object.fromEntries(claims.map(({ metadata, spec }) => [metadata.name, spec.resources.requests.storage]));
    }

    /** Sets each PVC's capacity to its requested size. */
    async enlarge(): Promise<void> {
        for (const { metadata, spec, status } of await this.claims()) {
            const { storage } = spec.resources.requests;
            if (status.capacity && status.capacity.storage !== storage) {
                await this.tell(metadata.name, { capacity: { storage } });
            }
        }
    }

    /** Patches a PVC's status. */
    async tell(claim: string, status: object): Promise<void> {
        const patch = JSON.stringify({ status });
        await this.kubectl("patch", "pvc", claim, "--subresource=status", "--type=merge", "-p", patch);
    }

    private async claims(): Promise<Claim[]> {
        return (JSON.parse(await this.kubectl("get", "pvc", "-o", "json")) as { items: Claim[] }).items;
    }
}
