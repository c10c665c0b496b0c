// A storage driver that enlarges volumes, as far as Kubernetes sees one: nothing on any disk becomes larger. Whether a claim may ask for more
// is the API server's to say.
interface Claim {
    metadata: { name: string };
    spec: { resources: { requests: { storage: string } } };
    status: { capacity?: { storage: string } };
}

export class VolumeDriver {
    /** `kubectl`: in the namespace of the claims. */
    constructor(private readonly kubectl: (...args: string[]) => Promise<string>) {}

    /** What each claim asks for, by name. */
    async asked(): Promise<Record<string, string>> {
        const claims = await this.claims();
        return Object.fromEntries(claims.map(({ metadata, spec }) => [metadata.name, spec.resources.requests.storage]));
    }

    /** Gives each claim what it asks for. */
    async enlarge(): Promise<void> {
        for (const { metadata, spec, status } of await this.claims()) {
            const { storage } = spec.resources.requests;
            if (status.capacity && status.capacity.storage !== storage) {
                await this.tell(metadata.name, { capacity: { storage } });
            }
        }
    }

    /** Writes into a claim's status. */
    async tell(claim: string, status: object): Promise<void> {
        const patch = JSON.stringify({ status });
        await this.kubectl("patch", "pvc", claim, "--subresource=status", "--type=merge", "-p", patch);
    }

    private async claims(): Promise<Claim[]> {
        return (JSON.parse(await this.kubectl("get", "pvc", "-o", "json")) as { items: Claim[] }).items;
    }
}
