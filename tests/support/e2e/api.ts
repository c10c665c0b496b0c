// Direct reads from the test cluster's API server, for frequent polling. Each kubectl call would take a tenth of a
// second of CPU from the members.
import * as fs from "fs";
import { Agent, request } from "undici";

import { testKubeconfig } from "./kubectl";

/** As tools/dev-cluster/kubernetes/pki.ts writes it. */
interface Kubeconfig {
    clusters: [{ cluster: { server: string; "certificate-authority": string } }];
    users: [{ user: { token: string } }];
}

let access: ReturnType<typeof open> | undefined;

function open() {
    const { clusters, users } = JSON.parse(fs.readFileSync(testKubeconfig(), "utf8")) as Kubeconfig;
    const [{ cluster }] = clusters;
    return {
        server: cluster.server,
        dispatcher: new Agent({ connect: { ca: fs.readFileSync(cluster["certificate-authority"]) } }),
        headers: { authorization: `Bearer ${users[0].user.token}` },
    };
}

/** Gets the object or list at that path. Throws on any status but 200. */
export async function read(path: string, query: Record<string, string>): Promise<unknown> {
    const { server, ...options } = (access ??= open());
    const { statusCode, body } = await request(`${server}${path}`, { ...options, query });
    if (statusCode !== 200) {
        throw new Error(`GET ${path}: ${statusCode} ${await body.text()}`);
    }
    return body.json();
}
