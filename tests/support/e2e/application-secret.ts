// Reads the Secret that the program creates for an application.
import { clientSecretName } from "../../../components/etcd-cluster/names";
import { kubectl } from "./kubectl";
import { mount } from "../clients/mount";
import { decode } from "../shell/client";
import { trustAs } from "../trust";

interface Place {
    namespace: string;
    /** The etcd cluster's name. */
    name: string;
}

/** The keys for a client that logs in with a password, with `tls: generated`. */
export type ApplicationSecret = Record<
    "username" | "password" | "endpoint" | "endpoints" | "ca.crt" | "tls.crt" | "tls.key",
    string
>;

export async function secretOf({ namespace, name }: Place, client: string): Promise<ApplicationSecret> {
    const json = await kubectl("-n", namespace, "get", "secret", clientSecretName(name, client), "-o", "json");
    const { data } = JSON.parse(json) as { data: Record<string, string> };
    return Object.fromEntries(Object.entries(data).map(([key, text]) => [key, decode(text)])) as ApplicationSecret;
}

/** Writes the Secret's keys to files, as a volume mount would. */
export async function mountSecret(place: Place, client: string, directory: string): Promise<void> {
    mount(directory, await secretOf(place, client));
}

/** Makes this process present the certificate of a client with `login: gateway`, for a cluster with `tlsClientAuth`. */
export async function presentCertificateOf(place: Place, client: string): Promise<void> {
    const secret = await secretOf(place, client);
    trustAs({ cert: secret["tls.crt"], key: secret["tls.key"] }, `${place.namespace}/${place.name}`, secret["ca.crt"]);
}
