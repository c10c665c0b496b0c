/** Users of etcd for applications. */
import { clientProblems, clientsOption } from "./client-options";
import { byParts, type Settings } from "./setting";

export const CLIENTS = {
    clients: {
        kind: "object",
        ...byParts(clientProblems),
        allowed: "a map of names to access, admin, login, namespace, generations",
        defaultText: "none",
        option: clientsOption,
        description:
            "[Users for applications](docs/clients.md) by name, each with its rights and a Secret (`pulumi config set --path 'clients.orders.access[0].prefix' /orders/`)",
        change: "is made in place; no member is touched",
    },
} satisfies Partial<Settings>;
