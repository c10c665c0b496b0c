// A simulated cert-manager: its CRDs on the API server, and a minimal controller. The controller reads requests from
// the API server, so only the objects themselves determine the Secret's content.
import * as crypto from "crypto";

import { kubectl, kubectlWith } from "./kubectl";
import { define, undefine } from "./definitions";
import { TestCa } from "../shell/tls";
import { repeatDuring, waitFor } from "../shell/wait";

const TYPES = ["issuers", "certificates"].map((kind) => `${kind}.cert-manager.io`);
const DEFINED = [...TYPES, "certificaterequests.cert-manager.io"];

/** Installs the CRDs for Issuer, Certificate and CertificateRequest. */
export const installDefinitions = () => define(process.env.TEST_CERT_MANAGER!, DEFINED);

/** Removes the CRDs and all their objects. */
export const removeDefinitions = () => undefine(DEFINED);

/** Creates the pending CertificateRequest that cert-manager leaves when a Certificate's issuer does not exist. */
export async function issuerIsMissing(namespace: string, certificate: string, issuer: string): Promise<void> {
    const inNamespace = ["--namespace", namespace];
    await waitFor(`Certificate ${certificate}`, () =>
        kubectl(...inNamespace, "get", TYPES[1]!, certificate, "-o", "name"),
    );
    const metadata = {
        name: `${certificate}-1`,
        annotations: { "cert-manager.io/certificate-name": certificate },
    };
    const request = {
        apiVersion: "cert-manager.io/v1",
        kind: "CertificateRequest",
        metadata,
        spec: {
            request: Buffer.from("a request").toString("base64"),
            issuerRef: { name: issuer, kind: "ClusterIssuer" },
        },
    };
    await kubectlWith(JSON.stringify(request), ...inNamespace, "create", "-f", "-");
    const message = `Referenced "ClusterIssuer" not found: clusterissuer.cert-manager.io "${issuer}" not found`;
    const condition = { type: "Ready", status: "False", reason: "Pending", message };
    const patch = JSON.stringify({ status: { conditions: [condition] } });
    const what = ["patch", DEFINED[2]!, metadata.name, "--subresource=status", "--type=merge", "-p", patch];
    await kubectl(...inNamespace, ...what);
}

interface Condition {
    type: string;
    observedGeneration?: number;
}

export interface CertManagerObject {
    kind: string;
    metadata: { name: string; generation: number };
    spec: CertificateSpec;
    status?: { conditions?: Condition[] };
}

interface CertificateSpec {
    isCA?: boolean;
    commonName: string;
    dnsNames: string[];
    ipAddresses: string[];
    secretName: string;
    secretTemplate: { labels: Record<string, string> };
    privateKey: { encoding: string };
}

export class SimulatedCertManager {
    /** The objects that were marked Ready, in order. */
    readonly answered: string[] = [];

    /** `before` is called with each object before it is marked Ready. */
    constructor(
        readonly namespace: string,
        readonly ca: TestCa,
        private readonly before: (object: CertManagerObject) => Promise<void> = async () => {},
    ) {}

    /** Reconciles every Issuer and Certificate until `work` ends. */
    async during<T>(work: Promise<T>): Promise<T> {
        return repeatDuring(
            () => work,
            500,
            () => this.answerAll(),
        );
    }

    /** Reissues the certificate with a new key, as a renewal does. */
    async renew(name: string): Promise<void> {
        await this.issue(JSON.parse(await this.kubectl("get", TYPES[1]!, name, "-o", "json")) as CertManagerObject);
    }

    private kubectl(...args: string[]): Promise<string> {
        return kubectl("--namespace", this.namespace, ...args);
    }

    private async answerAll(): Promise<void> {
        const list = await this.kubectl("get", TYPES.join(), "-o", "json");
        for (const object of (JSON.parse(list) as { items: CertManagerObject[] }).items) {
            const { metadata, status } = object;
            const ready = status?.conditions?.find(({ type }) => type === "Ready");
            if (ready?.observedGeneration !== metadata.generation) {
                await this.answer(object);
            }
        }
    }

    private async answer(object: CertManagerObject): Promise<void> {
        const { kind, metadata, spec } = object;
        await this.before(object);
        if (kind === "Certificate" && !spec.isCA) {
            await this.issue(object);
        }
        const condition = {
            type: "Ready",
            status: "True",
            reason: "Played",
            message: "as far as this test goes",
            lastTransitionTime: new Date().toISOString().replace(/\.\d+/, ""),
            observedGeneration: metadata.generation,
        };
        const patch = JSON.stringify({ status: { conditions: [condition] } });
        const where = `${kind.toLowerCase()}.cert-manager.io/${metadata.name}`;
        await this.kubectl("patch", where, "--subresource=status", "--type=merge", "-p", patch);
        this.answered.push(`${kind} ${metadata.name}`);
    }

    /** Creates the Secret as cert-manager does: three entries, with the private key in the requested encoding. */
    private async issue({ spec }: CertManagerObject): Promise<void> {
        const files = await this.ca.sign(spec);
        const type = spec.privateKey.encoding === "PKCS8" ? "pkcs8" : "sec1";
        const key = crypto.createPrivateKey(files["tls.key"]).export({ type: type as "pkcs8", format: "pem" });
        const data = Object.entries({ ...files, "tls.key": String(key) }).map(([name, text]) => [
            name,
            Buffer.from(text).toString("base64"),
        ]);
        const secret = {
            apiVersion: "v1",
            kind: "Secret",
            type: "kubernetes.io/tls",
            metadata: { name: spec.secretName, labels: spec.secretTemplate.labels },
            data: Object.fromEntries(data) as Record<string, string>,
        };
        await kubectlWith(JSON.stringify(secret), "--namespace", this.namespace, "apply", "-f", "-");
    }
}
