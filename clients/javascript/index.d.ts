// This is the client for Gavel's locks, leader election and configuration. All times are in milliseconds.

/** In Node.js, omitted options default to the environment variables named below. */
export interface ClientOptions {
    /** The default is GAVEL_ENDPOINTS, or in a browser the origin of the page. */
    endpoints?: string | readonly string[];
    /** An access token requires an https://, unix: or loopback endpoint. */
    token?: string;
    /**
     * The default is GAVEL_TOKEN_FILE. This and the next three options are for Node.js only. The files may be replaced
     * at run time.
     */
    tokenFile?: string;
    /** The default is GAVEL_CA. */
    ca?: string;
    /** The default is GAVEL_CERT. */
    cert?: string;
    /** The default is GAVEL_CERT_KEY. */
    certKey?: string;
    /** Tests can replace the clock that advances while the machine is suspended. */
    clock?: () => number;
    /** Receives warnings. The default is console.warn. */
    warn?: (message: string) => void;
}

export interface Cancellable {
    /** Cancels the call, which rejects with the signal's reason. It does not release a lock that is already held. */
    signal?: AbortSignal;
}

export interface SessionOptions extends Cancellable {
    /**
     * Sets how long a lock outlives the last keep-alive. The default is 15 s, or 3 min in a browser without workers.
     */
    ttl?: number;
    /** Sets how long a lock stays unavailable after the session expires. */
    lockDelay?: number;
}

export interface LeadOptions extends SessionOptions {
    /** Limits the wait for the lock. 0 tries once without queueing. */
    timeout?: number;
    metadata?: Record<string, unknown>;
    /** Limits the hold time, after which the lock is treated as lost and expires. */
    holdAtMost?: number;
    /** "exit" exits Node.js unless a lost lock is released in time: with code 122, or SIGKILL if it is blocked. */
    onLost?: 'exit' | ((loss: LockLost) => void);
}

export interface LockOptions extends LeadOptions {
    shared?: boolean;
    /** Limits the number of holders, which makes the lock a semaphore. */
    limit?: number;
    /** Uses an existing session instead of a new one. */
    session?: Session;
}

export interface WriteOptions extends Cancellable {
    /** The write is applied only while this lock is held. */
    guard?: Lock;
}

export interface PutOptions extends WriteOptions {
    /** The write rejects with Conflict unless the key is at this revision. 0 means that it must not exist. */
    ifRevision?: number;
    /** The key is deleted when this session expires or is closed. */
    session?: Session;
    contentType?: string;
}

export interface DeleteOptions extends WriteOptions {
    ifRevision?: number;
    recursive?: boolean;
}

export interface WatchOptions extends Cancellable {
    /** Resumes an earlier watch after the revision with this `position`. */
    since?: string;
}

export interface Session {
    readonly id: string;
    readonly ttl: number;
    /** Releases its locks and deletes its ephemeral keys. Resolves to false if it was already gone; never rejects. */
    close(): Promise<boolean>;
}

export interface Lock {
    readonly names: readonly string[];
    /** Pass this fencing token to the protected resource, which should check it. */
    readonly token: number;
    readonly session: Session;
    /** This signal is aborted with a LockLost when the lock is lost. */
    readonly signal: AbortSignal;
    /**
     * Throws LockLost unless the lock is certainly still held. It sends no request, so it is cheap.
     * A page that is not cross-origin isolated receives its worker's updates only between tasks.
     * If it has blocked its thread for seconds, it should call confirm() first.
     */
    check(): void;
    /** Works like check(), but also verifies the fencing token with the cluster. */
    confirm(): Promise<void>;
    /** Releases the lock. Resolves to false if it had been lost, and never rejects. */
    release(): Promise<boolean>;
}

export interface Entry {
    readonly key: string;
    /** These are the stored bytes, unchanged. */
    readonly value: Uint8Array;
    readonly contentType: string;
    readonly revision: number;
    readonly version: number;
    text(): string;
    json(): unknown;
}

export interface Change {
    key: string;
    /** This is null if the key was deleted. */
    entry: Entry | null;
}

/** Discard cached keys: a snapshot follows. */
export interface Reset {
    type: 'reset';
    /** The reason is `start`, `compacted` or `other-cluster`. */
    reason: string;
}

/** Holds all changes of one revision, or a page of a snapshot. */
export interface Revision {
    type: 'revision';
    number: number;
    changes: Change[];
    /** Pass this as `since` to resume the watch. It is undefined until the last page of a snapshot. */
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
    /** This is true if `then` ran, and false if `otherwise` ran. */
    succeeded: boolean;
    revision: number;
    got: Map<string, Entry | null>;
}

export type Block<T> = (lock: Lock) => T | PromiseLike<T>;

/** Talks to one cluster. One client per process or page is enough. A retried write is applied at most once. */
export class Gavel {
    constructor(options?: ClientOptions);

    /**
     * Acquires one lock, or several atomically, runs the block and releases them.
     * Rejects with the block's error if it throws, or with LockLost if the lock was lost while it ran.
     */
    lock<T>(names: string | readonly string[], block: Block<T>): Promise<T>;
    lock<T>(names: string | readonly string[], options: LockOptions, block: Block<T>): Promise<T>;
    /** Acquires a lock without a block. The caller must call release(). */
    acquire(names: string | readonly string[], options?: LockOptions): Promise<Lock>;
    /** Waits to be elected leader and runs the block. The key `name` holds `value` for the leader's term. */
    lead<T>(name: string, value: unknown, block: Block<T>): Promise<T>;
    lead<T>(name: string, value: unknown, options: LeadOptions, block: Block<T>): Promise<T>;
    /** Opens a session for ephemeral keys, or for many locks to share. */
    session(options?: SessionOptions): Promise<Session>;

    get(key: string, options?: Cancellable): Promise<Entry | null>;
    /** Stores a value and resolves to the revision. Values other than bytes and strings are encoded as JSON. */
    put(key: string, value: unknown, options?: PutOptions): Promise<number>;
    /** Deletes a key. Resolves to false if it did not exist. */
    delete(key: string, options?: DeleteOptions): Promise<boolean>;
    /** Yields all keys with the prefix, at a single revision. They are fetched in pages. */
    entries(prefix?: string, options?: Cancellable): AsyncGenerator<Entry, void, void>;
    /** Runs a transaction. Conditions and operations are as in the HTTP API, and values as in put(). */
    transact(conditions: readonly Condition[], then: readonly Operation[], otherwise?: readonly Operation[],
             options?: WriteOptions): Promise<Outcome>;
    /** Yields a reset and a snapshot, then each change exactly once, reconnecting as needed. */
    watch(prefix?: string, options?: WatchOptions): AsyncGenerator<Reset | Revision, void, void>;

    /** Closes idle connections, but releases no locks. A process can exit without calling it. */
    close(): void;
}

export class GavelError extends Error {
    constructor(code: string, detail: string, status?: number, problem?: Record<string, any>);
    /** This is the error code, such as `bad-name`. */
    code: string;
    detail: string;
    /** This is the HTTP status, or 0 if no member responded. */
    status: number;
    /** This is the body of the error response. */
    problem: Record<string, any>;
}

/** No member completed the request in time. A write may have been applied. */
export class Unavailable extends GavelError { name: 'Unavailable'; }
/** The precondition of a write failed. */
export class Conflict extends GavelError { name: 'Conflict'; }
/** The timeout expired, and a member reported that the lock is held. The message names the holder. */
export class LockTimeout extends GavelError { name: 'LockTimeout'; }
/** The lock was lost: another client may hold it now, or soon. */
export class LockLost extends GavelError { name: 'LockLost'; }
