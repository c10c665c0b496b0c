// Small loopback servers that stand in for a cloud's token services, for Google Cloud Storage and for an HTTP proxy.
import { createHash, createVerify, generateKeyPairSync, randomBytes } from "crypto";
import * as http from "http";
import * as https from "https";
import * as net from "net";
import { buffer } from "stream/consumers";

import { BUCKET, type Store } from "./backup";
import { environment } from "./environment";

/** A status and a body. An object other than a Buffer is sent as JSON. */
type Answer = [status: number, body: string | object];

const inOneHour = () => new Date(Date.now() + 3_600_000).toISOString();

/** A random credential that must appear in no log and on no command line. */
function credential(): string {
    const value = randomBytes(16).toString("hex");
    environment().leaks.forbid(value);
    return value;
}

export abstract class Service {
    /** Its host and port. */
    host = "";
    protected readonly server = http.createServer((request, response) => void this.respond(request, response));

    get url(): string {
        return `http://${this.host}`;
    }

    async start(): Promise<this> {
        await new Promise<void>((resolve) => this.server.listen(0, "127.0.0.1", resolve));
        this.host = `127.0.0.1:${(this.server.address() as net.AddressInfo).port}`;
        return this;
    }

    /** Also answers on a second port, as through a proxy with its own CA. Returns that URL. */
    async serveWithTls(cert: string, key: string): Promise<string> {
        const server = https.createServer({ cert, key }, (request, response) => void this.respond(request, response));
        this.server.once("close", () => server.close());
        await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
        return `https://127.0.0.1:${(server.address() as net.AddressInfo).port}`;
    }

    stop(): void {
        this.server.closeAllConnections();
        this.server.close();
    }

    protected abstract answer(request: http.IncomingMessage, url: URL, body: Buffer): Answer;

    private async respond(request: http.IncomingMessage, response: http.ServerResponse): Promise<void> {
        const [status, body] = this.answer(request, new URL(request.url!, this.url), await buffer(request));
        if (typeof body === "string" || Buffer.isBuffer(body)) {
            response.writeHead(status).end(body);
        } else {
            response.writeHead(status, { "content-type": "application/json" }).end(JSON.stringify(body));
        }
    }
}

/** AWS STS and the EKS Pod Identity agent. Both exchange a ServiceAccount's token for the keys of the store. */
export class AwsTokens extends Service {
    readonly role = "arn:aws:iam::123456789012:role/etcd-backups";
    readonly token = credential();

    constructor(private readonly keys: Store["keys"]) {
        super();
    }

    protected answer({ headers }: http.IncomingMessage, url: URL, body: Buffer): Answer {
        const { id, secret } = this.keys;
        if (url.pathname === "/v1/credentials") {
            return headers.authorization === this.token
                ? [200, { AccessKeyId: id, SecretAccessKey: secret, Expiration: inOneHour() }]
                : [403, { code: "AccessDenied", message: "unknown token" }];
        }
        const form = new URLSearchParams(body.toString());
        const action = "AssumeRoleWithWebIdentity";
        if (
            form.get("Action") !== action ||
            form.get("RoleArn") !== this.role ||
            form.get("WebIdentityToken") !== this.token
        ) {
            const error = `<Code>AccessDenied</Code><Message>Not authorized to perform sts:${action}</Message>`;
            return [403, `<ErrorResponse><Error>${error}</Error></ErrorResponse>`];
        }
        // The session token is empty, because the S3 server knows no sessions.
        const keys = `<AccessKeyId>${id}</AccessKeyId><SecretAccessKey>${secret}</SecretAccessKey><SessionToken></SessionToken>`;
        const result = `<Credentials>${keys}<Expiration>${inOneHour()}</Expiration></Credentials>`;
        return [200, `<${action}Response><${action}Result>${result}</${action}Result></${action}Response>`];
    }
}

/** Google's token endpoint, GKE's metadata server, and the JSON API of a bucket with uniform access. */
export class GoogleCloud extends Service {
    readonly objects = new Map<string, Buffer>();
    /** The services that have issued a token. */
    readonly issuers = new Set<"metadata" | "oauth">();
    private readonly token = credential();
    private readonly pair = generateKeyPairSync("rsa", { modulusLength: 2048 });

    /** The key file of a service account that may use the bucket. */
    get serviceAccountKey(): string {
        return JSON.stringify({
            type: "service_account",
            client_email: "backups@project.example",
            private_key: this.pair.privateKey.export({ type: "pkcs8", format: "pem" }),
            token_uri: `${this.url}/token`,
        });
    }

    protected answer(request: http.IncomingMessage, url: URL, body: Buffer): Answer {
        if (url.pathname === "/computeMetadata/v1/instance/service-accounts/default/token") {
            return this.issue("metadata");
        }
        if (url.pathname === "/token") {
            const [, claims, signature] = /^(.*)\.(.*)$/.exec(new URLSearchParams(body.toString()).get("assertion")!)!;
            const isSigned = createVerify("sha256")
                .update(claims!)
                .verify(this.pair.publicKey, signature!, "base64url");
            return isSigned ? this.issue("oauth") : [400, { error: "invalid_grant" }];
        }
        const path = new RegExp(`^(?:/upload)?/storage/v1/b/${BUCKET}/o(?:/(.+))?$`).exec(url.pathname);
        if (!path) {
            return failure(404, "Not Found");
        }
        if (request.headers.authorization !== `Bearer ${this.token}`) {
            return failure(401, "Invalid Credentials");
        }
        if (path[1]) {
            return this.object(request.method!, decodeURIComponent(path[1]), url);
        }
        return request.method === "POST" ? this.upload(url, body) : this.list(url);
    }

    private issue(issuer: "metadata" | "oauth"): Answer {
        this.issuers.add(issuer);
        return [200, { access_token: this.token, token_type: "Bearer", expires_in: 3600 }];
    }

    private object(method: string, name: string, url: URL): Answer {
        if (!this.objects.has(name)) {
            return failure(404, "No such object");
        }
        if (method === "DELETE") {
            this.objects.delete(name);
            return [204, ""];
        }
        return [200, url.searchParams.get("alt") === "media" ? this.objects.get(name)! : this.describe(name)];
    }

    /** The body has two MIME parts: the object's description and its content. */
    private upload(url: URL, body: Buffer): Answer {
        if (url.searchParams.has("predefinedAcl")) {
            return failure(400, "Cannot insert legacy ACL for an object when uniform bucket-level access is enabled");
        }
        const text = `\r\n${body.toString("latin1")}`;
        const parts = text.split(text.slice(0, text.indexOf("\r\n", 2))).slice(1, 3);
        const [description, content] = parts.map((part) => part.slice(part.indexOf("\r\n\r\n") + 4));
        const { name } = JSON.parse(description!) as { name: string };
        this.objects.set(name, Buffer.from(content!, "latin1"));
        return [200, this.describe(name)];
    }

    private list({ searchParams }: URL): Answer {
        const prefix = searchParams.get("prefix") ?? "";
        const names = [...this.objects.keys()].filter((name) => name.startsWith(prefix));
        const directoryOf = (name: string) =>
            searchParams.get("delimiter") ? name.slice(0, name.indexOf("/", prefix.length) + 1) : "";
        const items = names.filter((name) => !directoryOf(name)).map((name) => this.describe(name));
        return [200, { items, prefixes: [...new Set(names.map(directoryOf).filter(Boolean))] }];
    }

    private describe(name: string): object {
        const content = this.objects.get(name)!;
        return {
            name,
            size: String(content.length),
            md5Hash: createHash("md5").update(content).digest("base64"),
            updated: new Date().toISOString(),
            mediaLink: `${this.url}/storage/v1/b/${BUCKET}/o/${encodeURIComponent(name)}?alt=media`,
        };
    }
}

const failure = (code: number, message: string): Answer => [code, { error: { code, message } }];

/** An HTTP proxy that requires a password, and opens tunnels to one loopback server only. */
export class HttpProxy extends Service {
    readonly password = credential();
    /** The hosts and ports that clients have asked for. */
    readonly targets = new Set<string>();

    constructor(allowed: URL) {
        super();
        const login = `Basic ${Buffer.from(`etcd:${this.password}`).toString("base64")}`;
        this.server.on("connect", ({ url, headers }: http.IncomingMessage, client: net.Socket) => {
            this.targets.add(url!);
            client.on("error", () => client.destroy());
            if (headers["proxy-authorization"] !== login) {
                client.end("HTTP/1.1 407 Proxy Authentication Required\r\n\r\n");
            } else if (url !== allowed.host) {
                client.end("HTTP/1.1 403 Forbidden\r\n\r\n");
            } else {
                const upstream = net.connect(Number(allowed.port), "127.0.0.1");
                upstream.on("error", () => client.destroy());
                client.write("HTTP/1.1 200 OK\r\n\r\n");
                client.pipe(upstream).pipe(client);
            }
        });
    }

    protected answer({ url }: http.IncomingMessage): Answer {
        this.targets.add(url!);
        return [403, "only tunnels are allowed"];
    }
}
