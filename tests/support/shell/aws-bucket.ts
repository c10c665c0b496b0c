// An AWS bucket in one region, on loopback. It is also the HTTP proxy through which rclone reaches it, so no request leaves the machine.
import * as http from "http";
import * as https from "https";
import type { AddressInfo, Socket } from "net";
import { buffer } from "stream/consumers";

import { backupEnvironment, BUCKET, type Access } from "./backup";
import { TestCa } from "./tls";

/** The region of the bucket, and another one. */
export const REGIONS = { right: "us-west-2", wrong: "eu-central-1" };

const hostIn = (region: string) => `${BUCKET}.s3.${region}.amazonaws.com`;

const REDIRECT =
    "<Error><Code>PermanentRedirect</Code><Message>The bucket you are attempting to access must be addressed using the specified endpoint. Please send all future requests to this endpoint.</Message></Error>";

export class AwsBucket {
    private readonly objects = new Map<string, Buffer>();
    private readonly proxy = http.createServer();

    private constructor(private readonly ca: TestCa) {}

    static async start(): Promise<AwsBucket> {
        const bucket = new AwsBucket(await TestCa.make());
        const dnsNames = Object.values(REGIONS).map(hostIn);
        const files = await bucket.ca.sign({ commonName: "s3", dnsNames, ipAddresses: [] });
        const server = https.createServer({ cert: files["tls.crt"], key: files["tls.key"] });
        server.on("request", (request, response) => void bucket.respond(request, response));
        bucket.proxy.on("connect", (_, socket: Socket) => {
            socket.write("HTTP/1.1 200 OK\r\n\r\n");
            server.emit("connection", socket);
        });
        await new Promise<void>((resolve) => bucket.proxy.listen(0, "127.0.0.1", resolve));
        return bucket;
    }

    stop(): void {
        this.proxy.close();
    }

    /** What a pod gets if `s3.region` is `region`. */
    accessIn(region: string): Access {
        const proxy = `http://127.0.0.1:${(this.proxy.address() as AddressInfo).port}`;
        return {
            env: backupEnvironment({ s3: { bucket: BUCKET, secret: "keys", region }, proxy }),
            secrets: { "store/access-key-id": "id", "store/secret-access-key": "key", "store/ca.crt": this.ca.pem },
        };
    }

    private async respond(request: http.IncomingMessage, response: http.ServerResponse): Promise<void> {
        const body = await buffer(request);
        const key = request.url!.split("?")[0]!;
        const content = this.objects.get(key);
        response.setHeader("x-amz-bucket-region", REGIONS.right);
        if (request.headers.host !== hostIn(REGIONS.right)) {
            response.writeHead(301).end(REDIRECT);
        } else if (key === "/") {
            response.end("<ListBucketResult></ListBucketResult>");
        } else if (request.method === "PUT") {
            this.objects.set(key, body);
            response.end();
        } else if (request.method === "DELETE") {
            this.objects.delete(key);
            response.writeHead(204).end();
        } else if (content) {
            const headers = { "content-length": content.length, "last-modified": new Date().toUTCString() };
            response.writeHead(200, headers).end(content);
        } else {
            response.writeHead(404).end();
        }
    }
}
