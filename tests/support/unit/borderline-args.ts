// Random arguments near the limits of what Kubernetes accepts, in the spellings that people use. Every value has passed the
// preview, so an API server must accept the manifests.
import * as fc from "fast-check";
import { zones } from "tzdata";

import type { EtcdClusterArgs } from "../../../components";
import { normalized } from "../../../components/etcd-cluster/settings/validation/normalize";
import { problemsOf } from "../../../components/etcd-cluster/settings/validation/validate";

const of = fc.constantFrom;
const joined = (separator: string, ...parts: fc.Arbitrary<unknown>[]): fc.Arbitrary<string> =>
    fc.tuple(...parts).map((each) => each.join(separator));
const some = <T extends object>(fields: { [K in keyof T]: fc.Arbitrary<T[K]> }) =>
    fc.record(fields, { requiredKeys: [] });
const few = <T>(item: fc.Arbitrary<T>): fc.Arbitrary<T[]> => fc.array(item, { minLength: 1, maxLength: 3 });
const anyCase = (text: fc.Arbitrary<string>): fc.Arbitrary<string> =>
    text.chain((each) => of(each, each.toLowerCase(), each.toUpperCase(), ` ${each} `));

const cronField = (...values: string[]): fc.Arbitrary<string> => {
    const span = fc.oneof(of("*", "?"), of(...values), of(`${values[0]}-${values.at(-1)}`));
    return few(joined("", span, of("", "", "", "/1", "/05", "/30", "/100"))).map((parts) => parts.join());
};
const schedule = fc.oneof(
    joined(
        " ",
        cronField("0", "07", "59"),
        cronField("0", " 23"),
        cronField("1", "31"),
        cronField("jan", "2", "DEC"),
        cronField("0", "7", "Mon", "6"),
    ),
    anyCase(of("@hourly", "@midnight", "@yearly", "@annually", "@reboot", "@every 1.5h", "@every 1h30m", "@every 1d")),
);

const timeZone = anyCase(
    fc.oneof(of(...Object.keys(zones)), of("PST", "IST", "SystemV/AST4", "US/Pacific-New", "UTC", "Local")),
);

const quantity = joined(
    "",
    of("1", "1.", ".5", "+2", "0300", "512", "1.0000000001"),
    of("", "m", "n", "M", "G", "Gi", " GiB", "mi", "e9", "E+9", "Ei"),
);
const quantities = some({
    cpu: fc.oneof(quantity, of(1, 0.5, 1e-7, "2 cores")),
    memory: quantity,
    "ephemeral-storage": quantity,
});
const resources = some({ requests: quantities, limits: quantities });

const labelName = of(
    "a",
    "A_b.c",
    "example.org/a",
    "kubernetes.io/a",
    "app.kubernetes.io/name",
    `${"d".repeat(70)}.org/a`,
);
const labelValue = of<unknown[]>("", " a ", 1, 1.5, true, "x".repeat(63));
const labels = fc.dictionary(labelName, labelValue, { maxKeys: 3 });
const large = (count: number, letter: string): object =>
    Object.fromEntries(Array.from({ length: count }, (_, n) => [`a${n}`, letter.repeat(16_384)]));
const annotations = fc.oneof({ arbitrary: labels, weight: 6 }, of(large(15, "x"), large(16, "x"), large(8, "é")));

const objectName = of<unknown[]>("a", "a.b", 1, "x".repeat(64), "x".repeat(253));
const cidrs = few(of("10.0.0.0/8", " 10.0.0.1/8", "0.0.0.0/0", "::/0", "2001:DB8::1/64", "::ffff:1.2.3.4/128"));
const serviceType = anyCase(of("ClusterIP", "NodePort", "LoadBalancer"));

/** Groups of arguments that belong together. */
const GROUPS: fc.Arbitrary<object>[] = [
    some({ name: of("a", "x".repeat(45), "x".repeat(52)), namespace: of<unknown[]>(1, "n".repeat(63)) }),
    some({ replicas: of<unknown[]>("1", 2, " 9"), clusterDomain: of("Cluster.Local.", "1") }),
    some({ resources }),
    some({ helperResources: resources }),
    some({ storageSize: quantity, storageClass: objectName, storageSelector: labels }),
    some({ imagePullSecrets: fc.oneof(objectName, few(objectName)), imagePullPolicy: anyCase(of("IfNotPresent")) }),
    some({ podLabels: labels, commonLabels: labels, nodeSelector: labels }),
    some({ podAnnotations: annotations, serviceAnnotations: annotations }),
    fc.record({
        tolerations: few(
            some({
                key: labelName,
                operator: anyCase(of("Exists", "Equal")),
                value: labelValue,
                effect: of("no-execute", "NoSchedule"),
                tolerationSeconds: of<unknown[]>("30", -1, 0),
            }),
        ),
    }),
    some({
        clientServiceType: serviceType,
        nodePort: of("30000"),
        loadBalancerSourceRanges: cidrs,
        loadBalancerClass: labelName,
    }),
    fc.record({ memberServices: fc.record({ type: serviceType, annotations }) }),
    some({ clientNamespaces: of<unknown[]>("apps", "a, b,a", 1), monitoringNamespace: of(1) }),
    fc.record({ egress: of("Restricted"), apiServerCidrs: cidrs }),
    fc.record({ tls: of<unknown[]>(false, "Secret"), tlsSecret: of(undefined, "a..b", "x".repeat(253)) }),
    fc.record({
        rootPasswordSecret: objectName,
        rootPasswordSecretKey: of<unknown[]>(".a", "a..b", 1, "x".repeat(253)),
    }),
    fc.record({ clients: fc.dictionary(of("a", "c".repeat(40)), of({ admin: "yes", generations: 999_999 })) }),
    fc.record({ defragmentation: schedule }),
    fc
        .tuple(
            fc.record({ schedule, timeZone }),
            fc.oneof(
                fc.record({ volume: objectName }),
                fc.record({ s3: fc.record({ bucket: of(123), region: of("GRA"), secret: objectName }) }),
            ),
            some({
                ephemeralStorage: quantity,
                serviceAccountAnnotations: annotations,
                encryptionKeySecret: objectName,
            }),
        )
        .map((parts) => ({ backup: Object.assign({}, ...parts) as object })),
    of({ pod: { dnsConfig: { options: [{ name: "ndots", value: 2 }] }, terminationGracePeriodSeconds: "600" } }),
];

const passesPreview = (args: object): boolean => problemsOf(normalized(args)).length === 0;

/** The two fields that only the API server parses, as the CronJob gets them. */
export const borderlineTimes = fc
    .record({ schedule, timeZone, volume: of("a") })
    .map((backup) => normalized({ backup }))
    .filter(passesPreview)
    .map(({ backup }) => ({ schedule: backup!.schedule, timeZone: backup!.timeZone }));

/** Each group is added only if the arguments stay valid, so that most groups are set in every run. */
export const borderlineArgs: fc.Arbitrary<EtcdClusterArgs> = fc
    .tuple(...GROUPS.map((group) => group.filter(passesPreview)))
    .map((groups) =>
        groups.reduce((args, group) => (passesPreview({ ...args, ...group }) ? { ...args, ...group } : args)),
    );
