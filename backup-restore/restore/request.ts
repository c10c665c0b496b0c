/** The request that this pod carries out, and the addresses of the members. */
import { variable } from "../support";

export interface Request {
    /** `ORDINAL NONCE DIRECTORY`, as the cluster state names it. */
    id: string;
    /** The member that gets the data. */
    ordinal: number;
    pod: string;
    nonce: string;
    /** The name under which the member expects the data on its volume. */
    directory: string;
    /** Whether `etcd-cluster` has started the Job. Otherwise Pulumi has, for the config keys. */
    isCommanded: boolean;
}

export function parseRequest(id: string, isCommanded = false): Request {
    const [ordinal, nonce, directory] = id.split(" ") as [string, string, string];
    return { id, ordinal: Number(ordinal), pod: podName(Number(ordinal)), nonce, directory, isCommanded };
}

export const podName = (ordinal: number): string => `${variable("SET_NAME")}-${ordinal}`;

export const allOrdinals = (): number[] => [...Array(Number(variable("MAX_REPLICAS"))).keys()];

/** As in scripts/lib/pod.sh, because etcd compares URLs byte for byte. */
export function memberUrl(ordinal: number, port: "CLIENT" | "PEER" | "METRICS" = "CLIENT"): string {
    const subdomain = process.env.STABLE_ADDRESSES ? "" : `${variable("SERVICE_NAME")}.`;
    const host = `${podName(ordinal)}.${subdomain}${variable("POD_NAMESPACE")}.svc.${variable("CLUSTER_DOMAIN")}`;
    return `${port === "METRICS" ? "http" : variable("SCHEME")}://${host}:${variable(`${port}_PORT`)}`;
}

/** The options with which a printed command reaches this cluster. */
export const clusterOptions = (): string => `-n ${variable("POD_NAMESPACE")} --name ${variable("SET_NAME")}`;

export const saveSafetyCopyCommand = (): string =>
    `etcd-cluster snapshot save before-rollback.db --safety-copy ${clusterOptions()}`;
