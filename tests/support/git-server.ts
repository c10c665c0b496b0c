// Serves a git repository on the loopback address with HTTPS, because Pulumi accepts no file:// URL for a package.
import { spawn } from "child_process";
import { once } from "events";
import * as fs from "fs";
import * as https from "https";
import * as path from "path";

import { ensurePki } from "../../tools/dev-cluster/kubernetes/pki";

/** In git's HTTP protocol, the list of refs begins with these two packets. */
const REFS_PREAMBLE = "001e# service=git-upload-pack\n0000";

const ADDRESS = "127.0.0.1";
/** Pulumi cannot read a package's source back from Pulumi.yaml if it has a port. The tests have a network namespace of their own. */
const HTTPS_PORT = 443;

export interface GitServer {
    /** The repository's URL without its scheme. */
    source: string;
    caFile: string;
    close: () => void;
}

/** `work` is a directory for the server's certificate. */
export async function serveRepository(repository: string, work: string): Promise<GitServer> {
    // The certificate that this creates for an API server is valid for 127.0.0.1.
    await ensurePki(work);
    const pki = (file: string): string => path.join(work, "pki", file);
    const identity = { cert: fs.readFileSync(pki("apiserver.crt")), key: fs.readFileSync(pki("apiserver.key")) };
    const server = https.createServer(identity, (request, response) => {
        const listsRefs = request.method === "GET";
        response.setHeader("Content-Type", `application/x-git-upload-pack-${listsRefs ? "advertisement" : "result"}`);
        if (listsRefs) {
            response.write(REFS_PREAMBLE);
        }
        const args = ["upload-pack", "--stateless-rpc", ...(listsRefs ? ["--advertise-refs"] : []), repository];
        const git = spawn("git", args, { stdio: ["pipe", "pipe", "inherit"] });
        request.pipe(git.stdin);
        git.stdout.pipe(response);
    });
    await once(server.listen(HTTPS_PORT, ADDRESS), "listening");
    // Without a domain name, only the suffix tells Pulumi that this is no local path.
    return { source: `${ADDRESS}/team/repository.git`, caFile: pki("ca.crt"), close: () => server.close() };
}
