// Checks from outside which certificates members serve and accept, with one TLS handshake per check.
import * as tls from "tls";

/** The handshake timeout in milliseconds, allowing for a busy machine. */
const PATIENCE = 20_000;

/** The certificate and key of a member or a client. */
export interface Identity {
    cert: string;
    key: string;
}

function connect(url: string, options: tls.ConnectionOptions): tls.TLSSocket {
    const { hostname: host, port } = new URL(url);
    return tls.connect({ host, port: Number(port), servername: host, ...options });
}

/** The serial number of the certificate served at `url`, verified against `ca` and the host name. */
export function servedTo(ca: string, url: string, servername = new URL(url).hostname): Promise<string> {
    return new Promise((resolve, reject) => {
        const socket = connect(url, { ca, servername, timeout: PATIENCE });
        socket.once("secureConnect", () => {
            resolve(socket.getPeerCertificate().serialNumber);
            socket.destroy();
        });
        socket.once("timeout", () => socket.destroy(new Error("no handshake in time")));
        socket.on("error", reject);
    });
}

/**
 * Presents a client certificate to a member. Returns "taken" if it is accepted, or else the TLS alert. With TLS 1.3 the
 * result arrives only after the handshake, as a session ticket or an alert.
 */
export function answerTo(identity: Identity, ca: string, url: string): Promise<string> {
    return new Promise((resolve) => {
        const socket = connect(url, { ...identity, ca, timeout: PATIENCE });
        const end = (answer: string) => {
            resolve(answer);
            socket.destroy();
        };
        socket.once("session", () => end("taken"));
        socket.once("timeout", () => end("no answer in time"));
        socket.once("close", () => end("closed"));
        socket.on("error", (error: NodeJS.ErrnoException) => end(error.code ?? error.message));
    });
}

/** Edits a stack's exported state so that the certificates of members and clients, or those of the CAs, expire tomorrow. */
export function endingTomorrow(
    state: string,
    kind: "LocallySignedCert" | "SelfSignedCert" = "LocallySignedCert",
): string {
    const exported = JSON.parse(state) as {
        deployment: { resources: { type: string; outputs: Record<string, unknown> }[] };
    };
    for (const { outputs } of exported.deployment.resources.filter(({ type }) => type.endsWith(`:${kind}`))) {
        outputs.validityEndTime = new Date(Date.now() + 24 * 3600_000).toISOString();
    }
    return JSON.stringify(exported);
}
