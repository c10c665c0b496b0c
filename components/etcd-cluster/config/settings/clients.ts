/** etcd users for applications. */
import { clientProblems, clientsOption } from "./client-options";
import { checkedByField, NO_RESTART, type Settings } from "./setting";

export const CLIENTS = {
    clients: {
        kind: "object",
        ...checkedByField(clientProblems),
        allowed: "an object per client name, with access, admin, login, namespace or generations",
        defaultText: "none",
        option: clientsOption,
        description:
            "[etcd users for applications](docs/clients.md), by name. Each gets its own permissions and Secret",
        example: { "clients.orders.access[0].prefix": "/orders/" },
        change: NO_RESTART,
    },
} satisfies Partial<Settings>;
