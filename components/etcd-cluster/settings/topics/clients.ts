/** etcd users for applications. */
import { derive } from "../../util/unresolved";
import { CLIENTS_SETTING, clientsLayout, MAX_CLIENTS, MAX_GRANTS, withClientDefaults } from "../formats/clients";
import { IN_PLACE, type Settings } from "../values/setting";

const USERS = "decides which users are created; access, admin, namespace, labels and annotations may be Outputs";
const GENERATIONS = "decides which users are generated";

export const CLIENTS = {
    clients: {
        ...CLIENTS_SETTING,
        type: "Record<string, EtcdClient>",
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
        details: `Up to ${MAX_CLIENTS} clients, each with up to ${MAX_GRANTS} rules; see [Limits](docs/clients.md#limits). A name has up to 40 characters of a-z 0-9 -. Each client gets a Secret and a role with the permissions in \`access\`. Removing an entry deletes its user, role and Secret. Other users are never changed`,
        examples: [{ orders: { access: [{ prefix: "/orders/" }] } }, { orders: { admin: true, generations: [2, 1] } }],
        change: `${IN_PLACE}. If it [takes access away](docs/clients.md#take-access-away), etcd then restarts in one pod at a time`,
    },
} satisfies Partial<Settings>;
