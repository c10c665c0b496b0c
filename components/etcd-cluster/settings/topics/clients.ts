/** etcd users for applications. */
import { NO_RESTART, type Settings } from "../values/setting";
import { derive } from "../../util/unresolved";
import { CLIENTS_SETTING, clientsLayout, withClientDefaults } from "../formats/clients";

const USERS = "decides which users are created; access, admin and namespace may be Outputs";
const GENERATIONS = "decides which users are generated";

export const CLIENTS = {
    clients: {
        ...CLIENTS_SETTING,
        option: ({ clients }) => derive(clients, withClientDefaults),
        layout: {
            plain: {
                clients: USERS,
                "clients.*": USERS,
                "clients.*.login": "decides whether a password is generated",
                "clients.*.generations": GENERATIONS,
                "clients.*.generations.*": GENERATIONS,
            },
            facts: clientsLayout,
        },
        description: "etcd users for applications, by name",
        example: { "clients.orders.access[0].prefix": "/orders/" },
        change: NO_RESTART,
    },
} satisfies Partial<Settings>;
