/** `access --repair`: gives the clients' users back what the config declares. It leaves surplus access alone. */
import { REFRESHING_UPDATE } from "../../../components/etcd-cluster/for-cli";
import type { Connection } from "../../../etcd-client/connection";
import { managedRole, RIGHTS, ROOT } from "../../../etcd-client/users";
import type { Cluster } from "../../cluster/cluster";
import { withMember } from "../../cluster/connection";
import { readView } from "../../cluster/view";
import { EXIT, Refusal } from "../../terminal/errors";
import { carryOut, refuseIfChanged, type Plan, type SafetyOptions } from "../../terminal/plan";
import { auditAccess, type Audit, type Selector } from "./audit";
import { findMissingGrants, isRepairable, locksOut, type Difference } from "./differences";
import { tryLogin, type Login } from "./logins";

/** The command that ends a lockout. A changed Secret is deleted first, because whoever changed it now owns its fields. */
export function repairCommand(cluster: Cluster, { id, secret }: Difference): string {
    if (!secret) {
        return cluster.command("access --repair");
    }
    const elsewhere = secret.namespace === cluster.namespace ? "" : ` -n ${secret.namespace}`;
    const deletion = cluster.kubectlCommand(`delete secret ${secret.name}${elsewhere}`);
    return id === "secret-missing" ? REFRESHING_UPDATE : `${deletion} && ${REFRESHING_UPDATE}`;
}

/** Whoever changed a password or deleted a user may have had a reason, which the repair would undo. */
export const leakAdvice = (cluster: Cluster, { id, client }: Difference): string | undefined =>
    id === "password-changed" || id === "user-missing"
        ? `A repair gives the user the password in its Secret again. If that password has leaked, replace it instead: ${cluster.command(`rotate login ${client}`)}`
        : undefined;

export async function repair(cluster: Cluster, options: SafetyOptions, isSelected?: Selector): Promise<number> {
    const first = await auditAccess(await readView(cluster), isSelected);
    const plan = planRepair(cluster, first);
    const users = plan.steps.map(({ source }) => source!);
    const isPlanned: Selector = ({ name }) => users.includes(name);
    return carryOut(cluster, options, plan, async () => {
        const view = await readView(cluster);
        const current = await auditAccess(view, isPlanned);
        refuseIfChanged(plan, planRepair(cluster, current));
        await withMember(view, async (etcd) => {
            for (const user of users) {
                await repairUser(etcd, user, current);
            }
        });
        const { differences } = await auditAccess(view, isPlanned);
        const others = first.differences.filter(({ user }) => !users.includes(user));
        const remaining = [...differences, ...others].filter(locksOut);
        const repaired = users.filter((user) => !differences.some((each) => each.user === user && isRepairable(each)));
        const lines = [
            `Repaired: ${repaired.join(", ") || "no user"}.`,
            ...remaining.map((each) => `${each.text} Next: ${cluster.adapt(repairCommand(cluster, each))}`),
        ];
        const code = remaining.length > 0 ? EXIT.unhealthy : EXIT.ok;
        return { value: { repaired, remaining }, text: lines.join("\n"), code };
    });
}

function planRepair(cluster: Cluster, { declared, differences, unchecked }: Audit): Plan {
    if (!declared) {
        throw new Refusal("an update of the users is unfinished.", "pulumi up");
    }
    if (declared.some(({ config }) => !config)) {
        throw new Refusal(
            `the repair needs the config's logins, so run it with the permission to get the Secrets of namespace ${cluster.namespace}. If their list was deleted, first run: ${REFRESHING_UPDATE}\n${unchecked.join("\n")}`,
        );
    }
    const repairable = differences.filter(isRepairable);
    const users = [...new Set(repairable.map(({ user }) => user))];
    if (users.length === 0) {
        return {
            text: ["No user in etcd lacks its password or a permission."],
            steps: [],
            risks: [],
            isHarmless: true,
        };
    }
    const text = [
        "These users get the password and the permissions of the config again. No member restarts, and no Secret changes.",
        ...repairable.map((each) => `  - ${each.text}`),
        ...repairable.flatMap((each) => leakAdvice(cluster, each) ?? []).slice(0, 1),
    ];
    return { text, steps: users.map((source) => ({ action: "update", source })), risks: [] };
}

/** Has the order of scripts/rollout/clients.sh, so that either can finish the work of a killed repair. */
async function repairUser(etcd: Connection, name: string, audit: Audit): Promise<void> {
    const config = audit.declared!.find((user) => user.name === name)!.config!;
    const { password, isAdmin } = config;
    const role = managedRole(name);
    const isRejected = audit.differences.some(({ id, user }) => user === name && id === "password-changed");
    await etcd.call("Auth/RoleAdd", { name: role }).catch(ignoreExisting);
    // The role must have all that the user needs, because a user that is created again has no other role.
    const actual = audit.users.find((user) => user.name === name);
    const own = actual && { ...actual, permissions: actual.permissions.filter((each) => each.role === role) };
    for (const { rights, key, end = "" } of findMissingGrants(config, own)) {
        const permission = { type: RIGHTS.indexOf(rights), key: Buffer.from(key), rangeEnd: Buffer.from(end) };
        await etcd.call("Auth/RoleGrantPermission", { name: role, permission });
    }
    if (isRejected) {
        await resetPassword(etcd, { name, password: password! });
    }
    await etcd.call("Auth/UserAdd", { name, password, options: { noPassword: !password } }).catch(ignoreExisting);
    for (const each of isAdmin ? [role, ROOT] : [role]) {
        await etcd.call("Auth/UserGrantRole", { user: name, role: each });
    }
}

/** Deletes a user that was created again without a password, because etcd would ignore a new one. */
async function resetPassword(etcd: Connection, login: Login): Promise<void> {
    if ((await tryLogin(etcd, login)) === "passwordless") {
        await etcd.call("Auth/UserDelete", { name: login.name });
    } else {
        await etcd.call("Auth/UserChangePassword", login);
    }
}

function ignoreExisting(error: Error): void {
    if (!error.message.includes("already exists")) {
        throw error;
    }
}
