/** Compares one client's user in etcd, and its Secret, with the config. */
import { covers, type Grant } from "../../../components/etcd-cluster/for-cli";
import { ROOT, type User } from "../../../etcd-client/users";
import type { DeclaredUser, UserConfig } from "./declared";
import { describeKeys, toGrant } from "./grants";

/** The differences that `access --repair` removes. */
const REPAIRABLE = ["user-missing", "password-changed", "permission-missing"] as const;
/** The differences that `pulumi up` removes by writing the Secret again. */
const OF_SECRET = ["secret-missing", "secret-rejected"] as const;

export interface Difference {
    /** A stable name, on which programs rely. */
    id: (typeof REPAIRABLE)[number] | (typeof OF_SECRET)[number] | "secret-changed" | "access-surplus";
    client: string;
    user: string;
    text: string;
    /** The client's Secret, if the difference is in it. */
    secret?: { name: string; namespace: string };
}

export const isRepairable = ({ id }: Difference): boolean => (REPAIRABLE as readonly string[]).includes(id);

export const locksOut = (difference: Difference): boolean =>
    isRepairable(difference) || (OF_SECRET as readonly string[]).includes(difference.id);

/** What was observed of a client's login. */
export interface LoginCheck {
    secret: { name: string; namespace: string };
    /** `changed`: the Secret has another login than the config. `unknown`: it could not be read. */
    secretState: "same" | "changed" | "missing" | "unknown";
    /** Whether etcd accepts the Secret's login, or without a Secret the config's. Undefined if there is no password to try. */
    isAccepted?: boolean;
}

type Found = Pick<Difference, "id" | "text" | "secret">;

export function compareUser(declared: DeclaredUser, actual?: User, login?: LoginCheck): Difference[] {
    const { name, client, config, isCurrent } = declared;
    const found: Found[] = login ? compareSecret(login) : [];
    // The old user of a rotation may have been locked out on purpose.
    if (isCurrent && !actual) {
        found.push({ id: "user-missing", text: `etcd has no user ${name}.` });
    } else if (isCurrent && actual && config) {
        found.push(...comparePassword(name, login), ...describeMissing(name, config, actual));
    }
    if (actual && config) {
        found.push(...describeSurplus(name, config, actual));
    }
    return found.map((each) => ({ ...each, client, user: name }));
}

function compareSecret({ secret, secretState, isAccepted }: LoginCheck): Found[] {
    const subject = `The Secret ${secret.name} in namespace ${secret.namespace}`;
    if (secretState === "missing") {
        return [{ id: "secret-missing", text: `${subject} does not exist.`, secret }];
    }
    if (secretState !== "changed") {
        return [];
    }
    const text = `${subject} has another login than the config`;
    return isAccepted === false
        ? [{ id: "secret-rejected", text: `${text}, and that does not log in.`, secret }]
        : [{ id: "secret-changed", text: `${text}.`, secret }];
}

function comparePassword(user: string, login?: LoginCheck): Found[] {
    if (login?.isAccepted !== false || login.secretState === "changed") {
        return [];
    }
    const source = login.secretState === "same" ? `the Secret ${login.secret.name}` : "the config";
    return [{ id: "password-changed", text: `The password of ${user} in etcd is no longer the one in ${source}.` }];
}

/** The declared permissions that none of the user's roles gives. */
export function findMissingGrants(config: UserConfig, actual?: User): Grant[] {
    const granted = actual?.permissions.map(toGrant) ?? [];
    return config.grants.filter((grant) => !covers(granted, [grant]));
}

function describeMissing(user: string, config: UserConfig, actual: User): Found[] {
    const lacks =
        config.isAdmin && !actual.roles.includes(ROOT)
            ? ["the role root"]
            : findMissingGrants(config, actual).map(describe);
    return lacks.length > 0 ? [{ id: "permission-missing", text: `${user} lacks ${firstFew(lacks)}.` }] : [];
}

function describeSurplus(user: string, config: UserConfig, actual: User): Found[] {
    if (config.isAdmin) {
        return [];
    }
    const surplus = actual.permissions.map(toGrant).filter((grant) => !covers(config.grants, [grant]));
    const has = actual.roles.includes(ROOT) ? ["the role root"] : surplus.map(describe);
    const text = `${user} has more than the config gives it: ${firstFew(has)}.`;
    return has.length > 0 ? [{ id: "access-surplus", text }] : [];
}

const describe = (grant: Grant): string => `${grant.rights} on ${describeKeys(grant)}`;

const MAX_LISTED = 5;

function firstFew(items: string[]): string {
    const more = items.length > MAX_LISTED ? ` and ${items.length - MAX_LISTED} more` : "";
    return `${items.slice(0, MAX_LISTED).join(", ")}${more}`;
}
