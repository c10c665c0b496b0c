/**
 * The client load during a fault. Register clients record a history for the checker (verdict.ts). A steady stream of
 * writes detects lost writes and measures the longest write gap.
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
     * Returns the client URLs: first the client Service, then the members by ordinal. Client n uses URL n modulo their
     * count, so some clients are load-balanced and the others are pinned to a member. Called before each request,
     * because addresses change.
     */
    targets: () => string[];
    /** Root passwords. If there are several, the clients try each one; see {@link asRoot}. */
    passwords: string[];
    /**
     * If set, half of the clients log in as an application that may use only {@link APPLICATION_KEYS}, and an extra
     * client tries a key outside them.
     */
    application?: () => Promise<Credentials>;
    /** The history file. */
    file: string;
    clients?: number;
    /** Milliseconds that a client sleeps after each operation. Values above 60 also slow the write stream. */
    pause?: number;
}

/** The prefixes of all keys that a load writes. */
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
        // Each load uses its own keys, because the checker assumes that they start absent.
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
        // Each request goes to the next target.
        let turn = 0;
        const anywhere = () => targets()[turn++ % Math.max(1, targets().length)];
        this.trespasser = application && new Trespasser(`x/${name}`, new Session(anywhere, application));
        const stream = this.stream.run(Math.max(25, pause * 0.4), running);
        this.work = Promise.all([...loops, stream, this.trespasser?.run(running)]);
    }

    /** Starts the clients and waits for the first acknowledged write. */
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

    /** The totals so far. */
    get figures(): Figures {
        return this.tally.figures;
    }

    /** The failed operations so far. */
    get failures(): readonly Failure[] {
        return this.tally.failures;
    }

    /** The forbidden operations that succeeded so far, and the permitted operations that were denied. */
    get permissionViolations(): string[] {
        const denials = this.failures.filter(({ reason }) => isDenied(reason)).map(({ reason }) => reason);
        return [...(this.trespasser?.done ?? []), ...denials];
    }

    /** How many forbidden operations were denied so far. */
    get denied(): number {
        return this.trespasser?.denied ?? 0;
    }

    /** Stops all clients and waits for requests in flight. */
    async stop(): Promise<void> {
        this.running = false;
        this.tally.end();
        await this.work;
        this.history.flush();
    }

    /**
     * Call after `stop` if the cluster was restored from a snapshot taken between `from` and `to`. The cluster must
     * then hold the writes acknowledged before `from`, and none requested after `to`.
     */
    rewind(from: number, to: number): void {
        this.history.rewind(from, to);
        this.stream.rewind(from);
    }

    /** Call after `stop`. Reads every shared key linearizably, so that the checker notices a lost write. */
    async finalReads(url: string): Promise<void> {
        const session = new Session(() => url, asRoot(this.options.passwords));
        for (const key of this.history.keys) {
            const read = () => this.registers.attempt(session, { client: this.clients, op: "get", key });
            await waitFor(`the final read of ${key}`, read);
        }
        this.history.flush();
    }

    /** The acknowledged stream writes that are missing from the cluster. */
    async lost(url: string): Promise<string[]> {
        const found = await readPrefix(url, this.stream.prefix, await login(url, this.options.passwords.at(-1)!));
        return [...this.stream.acknowledged].filter(([key, value]) => found.get(key) !== value).map(([key]) => key);
    }
}
