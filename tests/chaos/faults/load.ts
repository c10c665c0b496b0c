/**
 * Load for a cluster that is being broken: clients whose history goes to the judge (tests/chaos/faults/verdict.ts), and beside them
 * a steady stream of writes, for the acknowledged ones that are missing and for the time in which none got through.
 */
import { randomBytes } from "crypto";

import { login, readPrefix } from "../../support/shell/client";
import { waitFor } from "../../support/shell/wait";
import { History } from "./history";
import { asApplication, asRoot, type Credentials } from "./logins";
import { Registers } from "./registers";
import { Session } from "./session";
import { Stream } from "./stream";
import { Tally, type Failure, type Figures } from "./tally";
import { isDenied, Trespasser } from "./trespasser";

export interface LoadOptions {
    /**
     * Client URLs as of now: the client Service, and behind it the members, by ordinal. Client n keeps to number n modulo their count,
     * so some clients are balanced and some are pinned to one member each. Asked before each request, as addresses change.
     */
    targets: () => string[];
    /** Of root. Several: clients do not know which is right, see {@link asRoot}. */
    passwords: string[];
    /** Half of the clients are an application that may use {@link APPLICATION_KEYS} and nothing else; one more tries other keys. */
    application?: () => Promise<Credentials>;
    /** Where the history goes. */
    file: string;
    clients?: number;
    /** Milliseconds that a client rests after each operation. Above 60 the stream of writes slows down with it. */
    pause?: number;
}

/** Prefixes of all keys of a load. */
export const APPLICATION_KEYS = ["r/", "w/"];

export class Load {
    private readonly trespasser: Trespasser | undefined;
    private readonly history: History;
    private readonly tally: Tally;
    private readonly registers: Registers;
    private readonly stream: Stream;
    private readonly clients: number;
    private readonly work: Promise<unknown>;
    private running = true;

    private constructor(private readonly options: LoadOptions) {
        const { targets, file, clients = 6, pause = 15 } = options;
        // Keys of this load alone: the judge takes them to be absent at first.
        const name = randomBytes(4).toString("hex");
        const running = () => this.running;
        const placeOf = (n: number) => n % Math.max(1, targets().length);
        this.tally = new Tally((n) => (placeOf(n) === 0 ? undefined : placeOf(n) - 1));
        const renews = (n: number) => () => this.tally.renews(n);
        const root = asRoot(options.passwords);
        const application = options.application && asApplication(options.application);
        const sessions = Array.from({ length: clients }, (_, n) => {
            const login = application && n >= clients / 2 ? application : root;
            return new Session(() => targets()[placeOf(n)], login, undefined, renews(n));
        });
        this.clients = clients;
        this.history = new History(file);
        this.registers = new Registers(`r/${name}/`, this.history, this.tally);
        this.stream = new Stream(`w/${name}/`, sessions, this.tally);
        const loops = sessions.map((session, n) => this.registers.run(n, session, pause, running));
        // Each time another member.
        let turn = 0;
        const anywhere = () => targets()[turn++ % Math.max(1, targets().length)];
        this.trespasser = application && new Trespasser(`x/${name}`, new Session(anywhere, application));
        const stream = this.stream.run(Math.max(25, pause * 0.4), running);
        this.work = Promise.all([...loops, stream, this.trespasser?.run(running)]);
    }

    /** Starts the clients, and waits until writes get through. */
    static async start(options: LoadOptions): Promise<Load> {
        const load = new Load(options);
        try {
            await waitFor("the first write of the load", () => load.stream.acknowledged.size > 0);
        } catch (error) {
            await load.stop();
            throw error;
        }
        load.tally.watch();
        return load;
    }

    /** So far. */
    get figures(): Figures {
        return this.tally.figures;
    }

    /** So far, one by one. */
    get failures(): readonly Failure[] {
        return this.tally.failures;
    }

    /** What an application did that it may not, and what was denied to somebody who may; so far. */
    get wrongRights(): string[] {
        const denials = this.failures.filter(({ reason }) => isDenied(reason)).map(({ reason }) => reason);
        return [...(this.trespasser?.done ?? []), ...denials];
    }

    /** How often an application was told so far that it may not do something. */
    get denied(): number {
        return this.trespasser?.denied ?? 0;
    }

    /** Ends all clients; what is under way is waited for. */
    async stop(): Promise<void> {
        this.running = false;
        await this.work;
        this.tally.end();
        this.history.flush();
    }

    /**
     * After the end: the cluster was taken back to a snapshot made between these two times. What was acknowledged before must be in
     * it, what was asked for later must not.
     */
    rewind(from: number, to: number): void {
        this.history.rewind(from, to);
        this.stream.rewind(from);
    }

    /** After the end: a linearizable read of every shared key, so that a write that was lost shows to the judge. */
    async finalReads(url: string): Promise<void> {
        const session = new Session(() => url, asRoot(this.options.passwords));
        for (const key of this.history.keys) {
            const read = () => this.registers.attempt(session, { client: this.clients, op: "get", key });
            await waitFor(`the final read of ${key}`, read);
        }
        this.history.flush();
    }

    /** The streamed writes that were acknowledged and that the cluster does not hold. */
    async lost(url: string): Promise<string[]> {
        const found = await readPrefix(url, this.stream.prefix, await login(url, this.options.passwords.at(-1)!));
        return [...this.stream.acknowledged].filter(([key, value]) => found.get(key) !== value).map(([key]) => key);
    }
}
