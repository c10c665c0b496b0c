// How the pods log in to the store and reach it. Every token service, metadata server and proxy is the test's own.
import assert from "node:assert/strict";
import { randomBytes } from "crypto";
import * as fs from "fs";
import * as path from "path";

import { namesOf } from "../../components/etcd-cluster/names";
import { Backup, backupEnvironment, BUCKET, Store, type Access } from "../support/shell/backup";
import { AwsTokens, GoogleCloud, HttpProxy, type Service } from "../support/shell/cloud";
import { Cluster } from "../support/shell/cluster";
import { environment, imageWithKubectl } from "../support/shell/environment";
import { TestCa } from "../support/shell/tls";

describe("access to the backup store", () => {
    let cluster: Cluster;
    let store: Store;
    const services: Service[] = [];

    const newDirectory = () => fs.mkdtempSync(path.join(environment().root, "store-"));

    function start<T extends Service>(service: T): Promise<T> {
        services.push(service);
        return service.start();
    }

    /** Asserts that the check passes, and that a backup can be taken and downloaded again. */
    async function assertWorks(access: Access): Promise<Backup> {
        assert.equal(await Backup.check(cluster, access), "");
        const backup = await Backup.take(cluster, access);
        const { file, verdict, source } = await Backup.fetch(cluster, access, "latest");
        assert.ok(file, verdict);
        assert.equal(source!.name, backup.name);
        return backup;
    }

    before(async () => {
        cluster = await Cluster.ready({ replicas: 1 });
    });

    // Also checks that no log holds a credential.
    after(() => cluster.destroy());

    beforeEach(async () => {
        store = await Store.start(newDirectory());
    });

    afterEach(async () => {
        services.splice(0).forEach((service) => service.stop());
        await store.stop();
    });

    it("works with a Secret that has the names of AWS's variables", async () => {
        const { id, secret } = store.keys;
        const secrets = { "store/AWS_ACCESS_KEY_ID": `${id}\n`, "store/AWS_SECRET_ACCESS_KEY": `${secret}\n` };
        await assertWorks({ env: store.env, secrets });

        const sessions = new Set<unknown>();
        store.intercept = ({ headers }) => void sessions.add(headers["x-amz-security-token"]);
        await Backup.check(cluster, { env: store.env, secrets: { ...secrets, "store/AWS_SESSION_TOKEN": "session" } });
        assert.deepEqual([...sessions], ["session"]);
    });

    describe("with the identity of a ServiceAccount on AWS", () => {
        let aws: AwsTokens;

        /** The variables and the token file that EKS adds to a pod for IAM roles for service accounts. */
        const webIdentity = (token = aws.token, role = aws.role): Access => ({
            env: {
                ...store.env,
                AWS_ROLE_ARN: role,
                AWS_WEB_IDENTITY_TOKEN_FILE: "/secrets/eks/token",
                AWS_ENDPOINT_URL_STS: aws.url,
            },
            secrets: { "eks/token": token },
        });

        /** The same for EKS Pod Identity. */
        const podIdentity = (token = aws.token): Access => ({
            env: {
                ...store.env,
                AWS_CONTAINER_CREDENTIALS_FULL_URI: `${aws.url}/v1/credentials`,
                AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE: "/secrets/eks/token",
            },
            secrets: { "eks/token": token },
        });

        beforeEach(async () => {
            aws = await start(new AwsTokens(store.keys));
            store.settings = { secret: undefined, region: "us-east-1" };
        });

        it("works through a web identity", async () => {
            await assertWorks(webIdentity());
        });

        it("trusts the Secret's ca.crt for the token request too", async () => {
            const ca = await TestCa.make();
            const files = await ca.sign({ commonName: "sts", dnsNames: [], ipAddresses: ["127.0.0.1"] });
            const { env, secrets } = webIdentity();
            env.AWS_ENDPOINT_URL_STS = await aws.serveWithTls(files["tls.crt"]!, files["tls.key"]!);
            assert.match(await Backup.check(cluster, { env, secrets }), /certificate/);
            const trusting = { ...secrets, "store/ca.crt": files["ca.crt"]! };
            assert.equal(await Backup.check(cluster, { env, secrets: trusting }), "");
        });

        it("works through EKS Pod Identity", async () => {
            await assertWorks(podIdentity());
        });

        it("reports why a token or a role is refused", async () => {
            const denied =
                /^store: cannot write to .*AccessDenied: Not authorized to perform sts:AssumeRoleWithWebIdentity/;
            assert.match(await Backup.check(cluster, webIdentity("another token")), denied);
            assert.match(await Backup.check(cluster, webIdentity(aws.token, `${aws.role}-2`)), denied);
            assert.match(
                await Backup.check(cluster, podIdentity("another token")),
                /^store: cannot write .*unknown token/,
            );
        });

        it("reports that the pod has no identity", async () => {
            const verdict = await Backup.check(cluster, { env: store.env, secrets: {} });
            assert.match(verdict, /^store: cannot write to .*no EC2 IMDS role found/);
        });

        it("prefers the keys in the Secret", async () => {
            assert.equal(await Backup.check(cluster, { ...webIdentity(), secrets: store.secrets }), "");
        });
    });

    describe("on Google Cloud Storage", () => {
        let google: GoogleCloud;

        function access(secrets: Record<string, string>, secret?: string): Access {
            const gcs = { bucket: BUCKET, prefix: "some/where", endpoint: `${google.url}/storage/v1`, secret };
            return {
                env: { ...backupEnvironment({ gcs, compression: "gzip" }), GCE_METADATA_HOST: google.host },
                secrets,
            };
        }

        beforeEach(async () => {
            google = await start(new GoogleCloud());
        });

        it("works through GKE's metadata server", async () => {
            const { folder, name } = await assertWorks(access({}));
            assert.deepEqual([...google.issuers], ["metadata"]);
            const stem = `some/where/${folder}/${name}`;
            assert.deepEqual(
                [...google.objects.keys()],
                [`some/where/${folder}/writer`, `${stem}.db.gz`, `${stem}.json`],
            );
        });

        it("works with the key of a service account", async () => {
            await assertWorks(access({ "store/service-account.json": google.serviceAccountKey }, "keys"));
            assert.deepEqual([...google.issuers], ["oauth"]);
        });
    });

    describe("through an HTTP proxy", () => {
        // Go never sends a request for a loopback address to a proxy, so the API server needs a name here.
        const API = "kubernetes.default.svc";
        let proxy: HttpProxy;

        let through: (password?: string) => Access;

        beforeEach(async () => {
            await store.stop();
            const ca = await TestCa.make();
            store = await Store.startWithTls(newDirectory(), ca);
            const endpoint = new URL(store.endpoint);
            // Only the proxy can find the store.
            environment().dns.unpublish(endpoint.hostname, "127.0.0.1");
            proxy = await start(new HttpProxy(endpoint));
            through = (password) => ({
                env: store.env,
                secrets: {
                    ...store.secrets,
                    "store/ca.crt": ca.pem,
                    ...(password && { "store/proxy-url": `http://etcd:${password}@${proxy.host}\n` }),
                },
            });
        });

        it("reaches the store, and the API server directly", async () => {
            assert.match(await Backup.check(cluster, through()), /^store: cannot write to .*no such host/);

            environment().dns.publish(API, "127.0.0.1");
            const backup = await Backup.make(cluster, through(proxy.password), { KUBERNETES_SERVICE_HOST: API });
            backup.pod.spec.image = imageWithKubectl(backup.pod.spec.image);
            assert.equal(await backup.all(), undefined, backup.verdict);
            assert.deepEqual([...proxy.targets], [new URL(store.endpoint).host]);
            const results = namesOf(cluster.set).backup;
            const verified = await cluster.kubectl("get", "configmap", results, "-o", "jsonpath={.data.proven}");
            assert.ok(verified.endsWith(`${backup.name}.db`), backup.pod.said);
        });

        it("uses backup.proxy unless the Secret names a proxy", async () => {
            store.backup = { proxy: proxy.url };
            assert.match(await Backup.check(cluster, through()), /^store: .*Proxy Authentication Required/);
            assert.equal(await Backup.check(cluster, through(proxy.password)), "");
        });

        it("reports a wrong or malformed password without showing it", async () => {
            const wrong = randomBytes(8).toString("hex");
            environment().leaks.forbid(wrong);
            for (const password of [wrong, `${wrong}/x`, `${wrong}#x`, `${wrong} x`, `${wrong}%x`]) {
                const verdict = await Backup.check(cluster, through(password));
                assert.match(
                    verdict,
                    password === wrong ? /^store: .*Proxy Authentication Required/ : /^store: .*proxy-url/,
                );
                assert.ok(!verdict.includes(wrong), verdict);
            }
        });
    });
});
