/** Translates the source's configuration into this program's settings. */
import {
    flagConflicts,
    flagProblem,
    millisecondsIn,
    TESTED_VERSIONS,
    COPY_NAME,
} from "../../../../components/etcd-cluster/for-cli";
import { directUrl } from "../../../cluster/old-members";
import { allContainers } from "../../../cluster/pods";
import { minorVersion, type Method } from "./method";
import type { OwnSettings } from "./own-settings";
import { derivePlacement } from "./placement";
import { deriveSizes } from "./sizes";
import { etcdContainer, podNames, type Source } from "./source";

export type Derived = Record<string, string | number | boolean | object | undefined>;

/** The config keys that are set only until the old members are gone. */
export const TEMPORARY_KEYS = ["joinExisting", "recoverFrom", "recoverSnapshot"];

/** Variables that become other settings, or that only connect the chart's pods. Kubernetes adds some for each Service. */
const NO_FLAG = [
    /^ETCD_(ON_K8S|NAME|DATA_DIR|CLUSTER_DOMAIN|START_FROM_SNAPSHOT|DISASTER_RECOVERY|QUOTA_BACKEND_BYTES)$/,
    /^ETCD_(ROOT_PASSWORD|AUTH_TOKEN|AUTO_COMPACTION_|INIT_SNAPSHOT|INITIAL_CLUSTER|PEER_|CLIENT_CERT_AUTH|AUTO_TLS)/,
    /_URLS$|_(CERT|KEY|CA)_FILE$/,
    /_SERVICE_(HOST|PORT)|_PORT($|_\d)/,
];

const MINUTE_MS = 60_000;
const hasClientTls = ({ variables }: Source): boolean => variables.ETCD_LISTEN_CLIENT_URLS!.includes("https:");

export function deriveSettings(source: Source, method: Method, own: OwnSettings): Derived {
    const { statefulSet, variables, claim, members } = source;
    const urls = members.map(directUrl).sort();
    const domain = urls.map((url) => /\.svc\.(.+):\d+$/.exec(url)?.[1]).find(Boolean);
    // A join ends with a rolling restart, which needs three members to keep a quorum.
    const replicas = Math.max(method === "join" ? 3 : 1, podNames(statefulSet).length);
    // A trusted CA alone makes etcd require client certificates.
    const needsCertificates = variables.ETCD_CLIENT_CERT_AUTH === "true" || Boolean(variables.ETCD_TRUSTED_CA_FILE);
    return {
        version: TESTED_VERSIONS[minorVersion(source.versions[0]!)],
        replicas,
        ...deriveSizes(source, own),
        storageClass: claim?.spec?.storageClassName || undefined,
        autoCompaction: deriveCompaction(source),
        auth: source.hasAuth,
        ...deriveTokens(source),
        tls: hasClientTls(source) ? "generated" : "off",
        tlsClientAuth: (hasClientTls(source) && needsCertificates) || undefined,
        clusterDomain: domain === "cluster.local" ? undefined : domain,
        ...derivePlacement(statefulSet, Number(own.replicas ?? replicas)).settings,
        ...(method === "join" ? { joinExisting: urls } : { recoverFrom: 0, recoverSnapshot: COPY_NAME }),
    };
}

/** Derives `autoCompaction`. A period outside the setting's range becomes one that keeps more history. */
function deriveCompaction({ variables }: Source): string {
    const retention = variables.ETCD_AUTO_COMPACTION_RETENTION ?? "0";
    if (variables.ETCD_AUTO_COMPACTION_MODE === "revision") {
        return /^[1-9]\d{0,8}$/.test(retention) ? `${retention} revisions` : "off";
    }
    const minutes = Math.ceil(millisecondsIn(/^\d+$/.test(retention) ? `${retention}h` : retention) / MINUTE_MS);
    if (!(minutes > 0) || minutes > 168 * 60) {
        return "off";
    }
    return minutes % 60 === 0 ? `${minutes / 60}h` : `${Math.max(5, minutes)}m`;
}

function deriveTokens({ variables: { ETCD_AUTH_TOKEN: token = "", ETCD_AUTH_TOKEN_TTL: seconds } }: Source): Derived {
    return token.startsWith("jwt")
        ? { authTokenType: "jwt", authTokenTtl: /,ttl=([^,]+)/.exec(token)?.[1] ?? "5m" }
        : { authTokenType: "simple", authTokenTtl: seconds && `${seconds}s` };
}

/** The flags that this etcd version takes, and the names of the other variables, whose values may be secret. */
export function deriveFlags(
    source: Source,
    version: string,
    hasTls: boolean,
): { flags: Record<string, string>; dropped: string[] } {
    const variables = Object.entries(source.variables)
        .sort()
        .filter(([name, value]) => name.startsWith("ETCD_") && value && !NO_FLAG.some((pattern) => pattern.test(name)));
    const flagOf = (variable: string) => variable.slice("ETCD_".length).toLowerCase().replaceAll("_", "-");
    const flags = Object.fromEntries(
        variables
            .map(([variable, value]): [string, string] => [flagOf(variable), value!])
            .filter(([flag, value]) => flagProblem(flag, value, version) === undefined),
    );
    // A flag may be valid only together with one that was dropped.
    for (let found = flagConflicts(flags, hasTls); found[0]; found = flagConflicts(flags, hasTls)) {
        delete flags[found[0][0]];
    }
    return {
        flags,
        dropped: variables.map(([variable]) => variable).filter((variable) => !(flagOf(variable) in flags)),
    };
}

/** Lists what is not carried over. Each item names the setting that replaces it. */
export function leftBehind(source: Source, method: Method, replicas: number): string[] {
    const { statefulSet, variables, members } = source;
    const pod = statefulSet.spec!.template.spec!;
    const { requests, limits } = etcdContainer(statefulSet)!.resources ?? {};
    const containers = allContainers(pod).filter(({ name }) => name !== "etcd");
    return [
        "Services, NetworkPolicies and monitoring (clientServiceType, clientNamespaces, monitoring)",
        "the image, labels, annotations and extra volumes (imageRegistry, podLabels, podAnnotations, pod)",
        (requests ?? limits) && "CPU and memory (resources)",
        ...derivePlacement(statefulSet, replicas).dropped,
        containers.length > 0 && `the containers ${containers.map(({ name }) => name).join(", ")} (pod)`,
        variables.GOMAXPROCS !== undefined && "GOMAXPROCS (pod)",
        source.claim?.spec?.selector && "the volumes' selector (storageSelector)",
        variables.ETCD_DISASTER_RECOVERY === "yes" && "the scheduled snapshots (backup)",
        source.hasAuth && "login tokens: clients log in again",
        hasClientTls(source) && "the CA, and with it all client certificates (tls, clients)",
        !hasClientTls(source) && members[0]!.peerUrls.join().includes("https:") && "TLS between the members (tls)",
        method === "copy" && "earlier revisions: the revision jumps ahead, so watchers must reload their keys",
    ].filter((item) => typeof item === "string");
}
