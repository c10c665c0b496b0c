/** etcd users for applications. */
import { clientProblems, clientsLayout, clientsOption, clientsSpelling } from "./fields";
import { checkedByField, NO_RESTART, type Settings } from "../config/setting";

const USERS = "decides which users are created; access, admin and namespace may be Outputs";
const GENERATIONS = "decides which users are generated";

export const CLIENTS = {
    clients: {
        kind: "object",
        ...checkedByField(clientProblems),
        spelling: clientsSpelling,
        allowed: "an object per client name, with access, admin, login, namespace or generations",
        defaultText: "none",
        option: clientsOption,
        layout: {
            plain: {
                clients: USERS,
                "clients.*": USERS,
                "clients.*.login": "decides whether a password is generated",
                "clients.*.generations": GENERATIONS,
                "clients.*.generations.*": GENERATIONS,
            },
            option: clientsLayout,
        },
        description:
            "[etcd users for applications](docs/clients.md), by name. Each gets its own permissions and Secret",
        example: { "clients.orders.access[0].prefix": "/orders/" },
        change: NO_RESTART,
    },
} satisfies Partial<Settings>;
