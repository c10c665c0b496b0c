/** How load clients get tokens: as root, whose password may change, or as an application with a Secret. */
import { login, Refusal } from "../../support/shell/client";
import { sleep } from "../../support/shell/wait";

/** Gets a token from the member at `url`, with a timeout in milliseconds. */
export type Login = (url: string, patience: number) => Promise<string>;

const isWrong = (error: unknown) => error instanceof Refusal && /authentication failed/.test(error.reason);

/** Tries each password until one is accepted, because a case may rotate the root password. */
export function asRoot(passwords: readonly string[]): Login {
    return (url, patience) => {
        const [newest, ...others] = [...passwords].reverse();
        // Try the newest password again at the end: the rotation may have happened between two attempts.
        const further = others.length > 0 ? [...others, newest!] : [];
        let answer = login(url, newest!, patience);
        for (const password of further) {
            answer = answer.catch((error: unknown) => {
                if (isWrong(error)) {
                    return login(url, password, patience);
                }
                throw error;
            });
        }
        return answer;
    };
}

export interface Credentials {
    username: string;
    password: string;
}

/** Milliseconds between attempts to read a missing Secret. */
const LOOK_EVERY = 2000;

/** Reads the Secret, and reads it again when its password is rejected: a destroy replaces the users. */
export function asApplication(read: () => Promise<Credentials>): Login {
    let secret: Promise<Credentials> | undefined;
    const reading = () =>
        read().catch(async (error: unknown) => {
            await sleep(LOOK_EVERY);
            secret = undefined;
            throw error;
        });
    return async (url, patience) => {
        const mine = (secret ??= reading());
        const { username, password } = await mine;
        return login(url, password, patience, username).catch((error: unknown) => {
            if (isWrong(error) && secret === mine) {
                secret = undefined;
            }
            throw error;
        });
    };
}
