// Locks, elections and configuration from a Gavel cluster. All times are milliseconds.

/** In Node, what is not given comes from the environment. */
export interface ClientOptions {
    /** GAVEL_ENDPOINTS. In a page the default is its own origin. */
    endpoints?: string | readonly string[];
    /** It goes only over TLS, or to this machine. */
    token?: string;
    /** GAVEL_TOKEN_FILE. Node only, as are the next three. The files may be renewed while the program runs. */
    tokenFile?: string;
    /** GAVEL_CA */
    ca?: string;
    /** GAVEL_CERT */
    cert?: string;
    /** GAVEL_CERT_KEY */
    certKey?: string;
    /** For tests. It stands in for the clock that runs while the machine sleeps. */
    clock?: () => number;
    /** The default writes to console.warn. */
    warn?: (message: string) => void;
}

export interface Cancellable {
    /** When it aborts, the call rejects with its reason. It bounds the wait for a lock, never the hold. */
    signal?: AbortSignal;
}

export interface SessionOptions extends Cancellable {
    /** How long a dead holder keeps others out: 15 s, or 3 min in a page that can start no worker. */
    ttl?: number;
    /** After a lapse nobody gets the lock for so long. */
    lockDelay?: number;
}

export interface LeadOptions extends SessionOptions {
    /** Of the wait, not of the hold. 0 does not queue. */
    timeout?: number;
    metadata?: Record<string, unknown>;
    /** The lock then counts as lost, and lapses. */
    holdAtMost?: number;
    /** "exit" ends Node unless the lock is released in time: with code 122, or by SIGKILL if its loop is blocked. */
    onLost?: 'exit' | ((loss: LockLost) => void);
}

export interface LockOptions extends LeadOptions {
    shared?: boolean;
    /** At most so many share it. */
    limit?: number;
    /** In place of a session of the lock's own. */
    session?: Session;
}

export interface WriteOptions extends Cancellable {
    /** The write is done only while this is held. */
    guard?: Lock;
}

export interface PutOptions extends WriteOptions {
    /** The write rejects with Conflict unless the key is at this revision. 0 asks that there is no key. */
    ifRevision?: number;
    /** The key goes when this ends. */
    session?: Session;
    contentType?: string;
}

export interface DeleteOptions extends WriteOptions {
    ifRevision?: number;
    recursive?: boolean;
}

export interface WatchOptions extends Cancellable {
    /** The `position` of a revision. */
    since?: string;
}

export interface Session {
    readonly id: string;
    readonly ttl: number;
    /** Ends it, with its locks and keys, and never rejects. False: somebody else had ended it. */
    close(): Promise<boolean>;
}

export interface Lock {
    readonly names: readonly string[];
    /** The fencing token. */
    readonly token: number;
    readonly session: Session;
    /** It aborts at the loss. Its reason is a LockLost. */
    readonly signal: AbortSignal;
    /**
     * Throws LockLost unless nobody else can hold the lock. It asks nobody, so call it often.
     * A page that is not cross-origin isolated hears from its worker only between tasks. After it has
     * blocked its thread for seconds it should call confirm() first.
     */
    check(): void;
    /** The same, and asks the cluster whether the token is live. */
    confirm(): Promise<void>;
    /** Never rejects. False: the lock had been lost. */
    release(): Promise<boolean>;
}

export interface Entry {
    readonly key: string;
    /** As it was put. */
    readonly value: Uint8Array;
    readonly contentType: string;
    readonly revision: number;
    readonly version: number;
    text(): string;
    json(): unknown;
}

export interface Change {
    key: string;
    /** Null: it was deleted. */
    entry: Entry | null;
}

/** Forget all keys: a snapshot follows. */
export interface Reset {
    type: 'reset';
    /** `start`, `compacted` or `other-cluster`. */
    reason: string;
}

/** All changes of one revision, or a page of a snapshot. */
export interface Revision {
    type: 'revision';
    number: number;
    changes: Change[];
    /** A later watch can go on from here. Undefined: more of the snapshot follows. */
    position: string | undefined;
}

export type Condition =
    | {key: string, exists?: boolean, revision?: number, version?: number, value?: unknown, content_type?: string}
    | {lock: string, token: number, session?: string};

export type Operation =
    | {put: {key: string, value: unknown, content_type?: string, session?: string}}
    | {delete: {key: string, recursive?: boolean}}
    | {get: {key: string}};

export interface Outcome {
    /** `then` was done, and not `otherwise`. */
    succeeded: boolean;
    revision: number;
    got: Map<string, Entry | null>;
}

export type Block<T> = (lock: Lock) => T | PromiseLike<T>;

/** One for a process or a page is enough. Each write is done once, however often it has to be sent. */
export class Gavel {
    constructor(options?: ClientOptions);

    /**
     * Waits for the lock, or for several at once, runs the block and releases.
     * Rejects with the block's own error, else with LockLost if the block has outlived its lock.
     */
    lock<T>(names: string | readonly string[], block: Block<T>): Promise<T>;
    lock<T>(names: string | readonly string[], options: LockOptions, block: Block<T>): Promise<T>;
    /** For code without a block, which calls release(). */
    acquire(names: string | readonly string[], options?: LockOptions): Promise<Lock>;
    /** Waits, as lock() does, until this one leads. The key `name` has the value while it does. */
    lead<T>(name: string, value: unknown, block: Block<T>): Promise<T>;
    lead<T>(name: string, value: unknown, options: LeadOptions, block: Block<T>): Promise<T>;
    /** For keys that go with this process, and for hundreds of locks. */
    session(options?: SessionOptions): Promise<Session>;

    get(key: string, options?: Cancellable): Promise<Entry | null>;
    /** Gives the revision. Bytes and text are stored as they are, anything else as JSON. */
    put(key: string, value: unknown, options?: PutOptions): Promise<number>;
    /** False: there was nothing. */
    delete(key: string, options?: DeleteOptions): Promise<boolean>;
    /** All as of one revision, read page by page. */
    entries(prefix?: string, options?: Cancellable): AsyncGenerator<Entry, void, void>;
    /** The parts are those of the HTTP API, with values as put() takes them. */
    transact(conditions: readonly Condition[], then: readonly Operation[], otherwise?: readonly Operation[],
             options?: WriteOptions): Promise<Outcome>;
    /** A reset and a snapshot, then each change once, through any outage. */
    watch(prefix?: string, options?: WatchOptions): AsyncGenerator<Reset | Revision, void, void>;

    /** Closes idle connections. Locks stay held. A process exits without it. */
    close(): void;
}

export class GavelError extends Error {
    constructor(code: string, detail: string, status?: number, problem?: Record<string, any>);
    /** The cluster's, such as `bad-name`. */
    code: string;
    detail: string;
    /** 0: no member has answered. */
    status: number;
    /** The cluster's whole answer. */
    problem: Record<string, any>;
}

/** No member could serve in time. A write may have been done. */
export class Unavailable extends GavelError { name: 'Unavailable'; }
/** The condition of a write does not hold. */
export class Conflict extends GavelError { name: 'Conflict'; }
/** The timeout expired, and a member reported that the lock is held. The message names the holder. */
export class LockTimeout extends GavelError { name: 'LockTimeout'; }
/** Another may hold the lock, now or soon. */
export class LockLost extends GavelError { name: 'LockLost'; }
