/** The types that describe tiers and their order. */

/** A test process that is ready to start. */
export interface Prepared {
    argv: string[];
    env: NodeJS.ProcessEnv;
    /** A program that counts as one test and passes with exit status 0. Any other is mocha with our reporter. */
    isOneTest?: boolean;
}

export interface Request {
    grep?: string;
    /** A tier that is run by name runs in full; otherwise the long suites run their sample. */
    byName: boolean;
}

/** One lane's use of a tier. What the first `prepare` sets up, such as a cluster, serves later calls until `cleanUp`. */
export interface Session {
    prepare(files: string[]): Promise<Prepared>;
    /** Also called when `prepare` has failed or is still in progress. */
    cleanUp?(): Promise<void>;
}

export interface Tier {
    name: string;
    /** Programs of the toolchain that it needs. */
    tools?: string[];
    /** Absolute paths of its test files. A tier that is a single command has none. */
    files?(): string[];
    /** Why this machine cannot run it, or undefined. */
    unavailable(): string | undefined;
    open(request: Request): Session;
}

/** The work of one test process: a whole tier, or some of its files. */
export interface Batch {
    name: string;
    tier: Tier;
    files?: string[];
}

/** Tiers that run one after the other. */
export type Lane = Tier[];

export interface Plan {
    /** `npm test`, first part: quick lanes that run side by side. */
    gate: Lane[];
    /** `npm test`, second part: lanes that run side by side if the gate has passed. */
    rest: Lane[];
    /** `npm test -- all`, which leaves out the files that `npm test` runs. */
    extended?: Tier[];
    /** Run only by name. */
    apart?: Tier[];
}
