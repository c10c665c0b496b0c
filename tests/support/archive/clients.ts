// The users and Secrets of the setting `clients`, beside a plain etcd. tests/e2e/cluster/access.test.ts has the real ones.
import { randomBytes } from "crypto";
import * as fs from "fs";
import * as path from "path";

import type { CommandLine } from "./command";
import type { Members } from "./members";

const HASH = "0123456789abcdef";

/** Answers as `kubectl get --filename=- --output=json` does. */
const KUBECTL = `
    const fs = require("fs");
    const { secrets, forbidden } = JSON.parse(fs.readFileSync(process.argv[2]));
    const wanted = JSON.parse(fs.readFileSync(0)).items;
    const items = wanted.flatMap(({ metadata: { name, namespace } }) => {
        const secret = secrets[namespace + "/" + name];
        if (secret && !forbidden.includes(namespace)) return secret;
        process.exitCode = 1;
        console.error(forbidden.includes(namespace)
            ? 'Error from server (Forbidden): secrets "' + name + '" is forbidden'
            : 'Error from server (NotFound): secrets "' + name + '" not found');
        return [];
    });
    if (wanted.length > 1 || items[0]) console.log(JSON.stringify(wanted.length > 1 ? { items } : items[0]));`;

export interface ClientOptions {
    namespace?: string;
    admin?: boolean;
    certificate?: boolean;
    /** Of the user's name. A second user of one client is the old one of a rotation. */
    suffix?: string;
}

export class Clients {
    /** By user name. */
    readonly passwords: Record<string, string> = {};
    /** By NAMESPACE/NAME. */
    readonly secrets: Record<string, { metadata: object; data: Record<string, string> }> = {};
    /** The namespaces whose Secrets the user may not read. */
    forbidden: string[] = [];
    private readonly users: string[] = [];
    private readonly lines: string[] = [];
    private readonly namespaces: Record<string, string | undefined> = {};

    constructor(
        private readonly members: Members,
        private readonly command: CommandLine,
    ) {}

    /** Does what a rollout does for a client with the prefix /CLIENT/. */
    async add(
        client: string,
        { namespace, admin, certificate, suffix = "a1b2c3d4" }: ClientOptions = {},
    ): Promise<void> {
        const name = `${client}-${suffix}`;
        const role = `client:${name}`;
        const password = certificate ? undefined : (this.passwords[name] = randomBytes(16).toString("hex"));
        const [key, end] = [btoa(`/${client}/`), btoa(`/${client}0`)];
        await this.members.call("auth/role/add", { name: role });
        await this.members.call("auth/role/grant", {
            name: role,
            perm: { permType: "READWRITE", key, range_end: end },
        });
        await this.members.call("auth/user/add", { name, password, options: { no_password: certificate } });
        for (const each of admin ? [role, "root"] : [role]) {
            await this.members.call("auth/user/grant", { user: name, role: each });
        }
        this.users.push(name);
        this.lines.push(`user ${name} ${password ?? "-"}`, `grant ${name} readwrite ${key} ${end}`);
        this.lines.push(...(admin ? [`admin ${name}`] : []));
        this.namespaces[client] = namespace;
        const metadata = { name: `db-client-${client}`, namespace: namespace ?? "infra" };
        const data = { username: btoa(name), ...(password && { password: btoa(password) }) };
        this.secrets[`${metadata.namespace}/${metadata.name}`] ??= { metadata, data };
    }

    /** Gives the command the current state of all this. */
    publish(): void {
        const name = `db-clients-${HASH.slice(0, 11)}`;
        const annotations = { "etcd-cluster/client-namespaces": JSON.stringify(this.namespaces) };
        const metadata = { name, namespace: "infra", annotations };
        const list = { metadata, data: { list: btoa(`${this.lines.join("\n")}\n`) } };
        const [script, file] = ["secrets.js", "secrets.json"].map((each) => path.join(this.members.directory, each));
        fs.writeFileSync(script!, KUBECTL);
        const secrets = { ...this.secrets, [`infra/${name}`]: list };
        fs.writeFileSync(file!, JSON.stringify({ secrets, forbidden: this.forbidden }));
        this.command.readSecrets = `exec ${process.execPath} ${script} ${file}`;
        this.command.state.logins = [HASH, ...this.users].join(" ");
    }
}
