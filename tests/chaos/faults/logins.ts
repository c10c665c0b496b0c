/** How clients of a load get their tokens: as root, whose password may change, or as an application with a Secret. */
import { login, Refusal } from "../../support/shell/client";
import { sleep } from "../../support/shell/wait";

/** Gets a token from the member at that URL, within so many milliseconds. */
export type Login = (url: string, patience: number) => Promise<string>;

const isWrong = (error: unknown) => error instanceof Refusal && /authentication failed/.test(error.reason);

/** Of several passwords, which the owner may change, it shows one after the other until one is taken. */
export function asRoot(passwords: readonly string[]): Login {
    return (url, patience) => {
        const [newest, ...others] = [...passwords].reverse();
        // Once more the newest: the change may have come in between.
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

/** Milliseconds between two looks for a Secret that is not there. */
const LOOK_EVERY = 2000;

/** It reads its Secret, and once more when that opens nothing any more: after a destroy there are other users. */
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
