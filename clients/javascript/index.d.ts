// This is the client for Gavel's locks, leader election and configuration. All times are in milliseconds.

/**
 * Talks to one cluster. One client per process or page is enough. A retried write is applied at most once.
 * An async callback is awaited before its next call, and its failure is a warning. A generator is a TypeError.
 */
export class Gavel {
    /** Creates a client. It connects at the first call. */
    constructor(options?: ClientOptions);

    /**
     * Acquires one lock, or several atomically, runs the block and releases them.
     * Rejects with the block's error if it throws, or with LockLost if the lock was lost while it ran.
     * A loss aborts `lock.signal`, and ends the process if the block does not end in time: see `onLost`.
     * Locks are not reentrant: acquiring one within its own block, or under its `gavel lock`, fails with `deadlock`,
     * unless it is shared or a semaphore and can be granted at once.
     * If the block throws, `lock.signal` is aborted before the release. On Linux, the subprocesses that the signal or
     * a timeout has ended are then killed with their descendants, unless the options include another `onLost`.
     * A SIGTERM or SIGHUP for which the program has no listener likewise kills the block's subprocesses first. After
     * any other fatal signal, they run on without the lock; run the program under `gavel lock` to prevent that.
     */
    lock<T>(names: string | readonly string[], block: Block<T>): Promise<T>;
    lock<T>(names: string | readonly string[], options: LockOptions, block: Block<T>): Promise<T>;
    /** Acquires a lock without a block. The caller must call release(), and stop its work when `signal` aborts. */
    acquire(names: string | readonly string[], options?: LockOptions): Promise<Lock>;
    /**
     * Runs the block as lock() does, unless its label has already run on any host. Resolves to whether it ran.
     * The cluster records a return as a success, an error as a failure, and a lost lock as an interruption.
     */
    runOnce(name: string, options: RunOptions, block: Job): Promise<boolean>;
    /** Lists the holders and waiters of a lock. */
    inspectLock(name: string, options?: Cancellable): Promise<LockInfo>;
    /**
     * Waits to be elected leader and runs the block. The key `name` holds `value` for the leader's term.
     * It fails with `key-not-ephemeral` if that is an ordinary key. A loss works as in lock().
     */
    lead<T>(name: string, value: unknown, block: Term<T>): Promise<T>;
    lead<T>(name: string, value: unknown, options: LeadOptions, block: Term<T>): Promise<T>;
    /** Resolves to the key of the current leader, or to null if there is no leader. */
    leader(name: string, options?: Cancellable): Promise<Entry | null>;
    /** Yields the key of the current leader or null, then each change, across outages. It reads only that key. */
    observe(name: string, options?: ObserveOptions): AsyncGenerator<Entry | null, void, void>;
    /** Opens a session for ephemeral keys, or for many locks to share. */
    session(options?: NamedSessionOptions): Promise<Session>;
    /**
     * Creates an ephemeral key, and creates it again whenever it is missing. Values are as in put().
     * It takes the key from an earlier registration, but fails with `key-not-ephemeral` for an ordinary key.
     * A registration keeps Node.js running only while it is creating its key.
     */
    register(key: string, value: unknown, options?: RegisterOptions): Promise<Registration>;

    /** Reads a key. Resolves to null if it does not exist. */
    get(key: string, options?: ReadOptions): Promise<Entry | null>;
    /** Stores a value and resolves to the revision. Values other than bytes and strings are encoded as JSON.
     * Without `contentType`, an existing key keeps its content type, and the value must be valid for it. */
    put(key: string, value: unknown, options?: PutOptions): Promise<number>;
    /** Deletes a key. Resolves to false if it did not exist. */
    delete(key: string, options?: DeleteOptions): Promise<boolean>;
    /** Yields all keys with the prefix, at a single revision. They are fetched in pages. */
    entries(prefix: string, options?: ReadOptions): AsyncGenerator<Entry, void, void>;
    entries(): AsyncGenerator<Entry, void, void>;
    /** Runs a transaction. Conditions and operations are as in the HTTP API, and values as in put(). */
    transact(conditions: readonly Condition[], then: readonly Operation[], otherwise?: readonly Operation[],
             options?: WriteOptions): Promise<Outcome>;
    /**
     * Writes the differences between `values` and a prefix that ends in `/`, at a single revision.
     * It takes up to 10,000 keys and 16 MiB.
     */
    apply(prefix: string, values: Values, options?: ApplyOptions): Promise<Applied>;
    /** Restores a key, or all keys with a prefix that ends in `/`, to their state at a point. Resolves to the new revision. */
    rollback(name: string, to: Point, options?: WriteOptions): Promise<number>;
    /** Tags a state of a prefix that ends in `/`. */
    setTag(name: string, prefix: string, options?: TagOptions): Promise<Tag>;
    /** Lists the tags of a prefix, and of the prefixes above and below it, newest revision first. */
    tags(prefix?: string, options?: Cancellable): Promise<Tag[]>;
    /** Deletes a tag. Resolves to false if it did not exist. */
    deleteTag(name: string, prefix: string, options?: Cancellable): Promise<boolean>;
    /** Lists the retained changes of a key, newest first. Each JSON value takes one more request. */
    history(key: string, options?: HistoryOptions): Promise<KeyChange[]>;
    /** Yields a reset and a snapshot, then each change exactly once, reconnecting as needed. */
    watch(prefix: string, options?: WatchOptions): AsyncGenerator<Reset | Revision, void, void>;
    watch(): AsyncGenerator<Reset | Revision, void, void>;
    /**
     * Loads all keys with the prefix, and keeps them up to date in memory.
     * Without a valid `file`, it rejects with Unavailable after `timeout`, or at once with a cause such as `forbidden`,
     * `bad-file` or `partial-rights`. It always rejects an invalid prefix.
     */
    cache(prefix: string, options?: CacheOptions): Promise<Cache>;

    /** Closes idle connections, but releases no locks and stops no caches. A process can exit without calling it. */
    close(): void;
}

/** A held lock. */
export interface Lock {
    /** The names of the locks that were acquired together. */
    readonly names: readonly string[];
    /** Pass this fencing token to the protected resource, which should check it. */
    readonly token: number;
    /** The session that holds the lock. */
    readonly session: Session;
    /** Whether the lock has been lost. A lost lock stays lost. */
    readonly lost: boolean;
    /**
     * This signal is aborted with a LockLost when the lock is lost. If it was asked to stop, the message says by whom and why.
     * It is aborted with an AbortError when the lock's block throws, which is not a loss.
     */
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

/** The lock of an elected leader. */
export interface Leadership extends Lock {
    /** Replaces the leader's value, and resolves to the revision. Rejects with LockLost if the term has ended. */
    proclaim(value: unknown, options?: Cancellable): Promise<number>;
}

/** The lock of a job's run. */
export interface Run extends Lock {
    /** The label of the run. */
    readonly label: string;
    /** The number of the run among those of its label, from 1. */
    readonly attempt: number;
}

/** A session owns locks and ephemeral keys. The client keeps it alive until it is closed. */
export interface Session {
    /** The ID that the cluster assigned. */
    readonly id: string;
    /** How long the session outlives its last keep-alive. */
    readonly ttl: number;
    /** Whether the session has ended without close(), or may expire soon. A lost session stays lost: close it. */
    readonly lost: boolean;
    /** This signal is aborted with a LockLost when the session is lost. */
    readonly signal: AbortSignal;
    /** Throws LockLost if the session is lost or closed. It sends no request. */
    check(): void;
    /**
     * Releases its locks and deletes its ephemeral keys. Resolves to false if it was already gone; never rejects.
     * If blocks run in the session, it aborts their signals and resolves at once. The session is then closed when the
     * last of them has ended.
     */
    close(): Promise<boolean>;
}

/** An ephemeral key that comes back whenever it is missing. If another client overwrites it, it waits until that key is gone. */
export interface Registration {
    /** Whether the key exists and belongs to this registration, whose session is not lost. */
    readonly registered: boolean;
    /**
     * Replaces the value. While `registered` is false, it only sets the value with which the key is created again.
     * After Unavailable, the registration keeps trying to put the new value.
     */
    update(value: unknown, options?: Cancellable): Promise<void>;
    /** Closes its session, which deletes the key unless another client has overwritten it. It never rejects. */
    close(): Promise<void>;
}

/**
 * A local copy of a prefix. Its contents always equal the prefix at `revision`.
 * It retries after every error, and keeps Node.js running until it is closed.
 */
export interface Cache {
    /** The revision of the contents. It decreases only if the cluster is restored or replaced. */
    readonly revision: number;
    /** The state at this moment. */
    readonly state: CacheState;
    /** Why the cache is stale, if that is known. */
    readonly error: Error | null;
    /** Returns the entry for a full key, or null. It is a copy, like every entry that a cache provides. */
    get(key: string): Entry | null;
    /** Returns a view that later changes do not affect. Use it to read several keys across an `await`. */
    snapshot(): Snapshot;
    /**
     * Waits until the cache has reached a revision, such as that of a put. The contents of a `file` do not count.
     * Rejects with Unavailable (`timed-out`) after `timeout`, or with the code `cancelled` if the cache is closed.
     */
    waitFor(revision: number, options?: WaitOptions): Promise<void>;
    /** Stops the updates and writes the file. The contents stay readable. It never rejects. */
    close(): Promise<void>;
}

/**
 * A `ready` cache has every write that was completed more than 4.5 s ago. A `stale` cache may lack some.
 * A `stopped` cache has been closed.
 */
export type CacheState = 'ready' | 'stale' | 'stopped';

/** An immutable view of a cache. */
export interface Snapshot {
    /** The revision of the entries. */
    readonly revision: number;
    /** The number of entries. */
    readonly size: number;
    /** Returns the entry for a full key, or null. */
    get(key: string): Entry | null;
    /** Yields the entries, sorted by key. */
    [Symbol.iterator](): Iterator<Entry>;
}

/** A key and its value. */
export interface Entry {
    /** The full key. */
    readonly key: string;
    /** These are the stored bytes, unchanged. */
    readonly value: Uint8Array;
    /** The media type of the value. */
    readonly contentType: string;
    /** The revision of the last change. Pass it as `ifRevision` for a compare-and-set. */
    readonly revision: number;
    /** The number of puts since the key was created. */
    readonly version: number;
    /** The TTL that the last put set, if any. */
    readonly ttl?: number;
    /** Decodes the value as UTF-8, and throws if it is invalid. */
    text(): string;
    /** Parses the value as JSON. */
    json(): unknown;
}

/** A change in a watch or a cache. */
export interface Change {
    /** The full key. */
    key: string;
    /** This is null if the key was deleted. */
    entry: Entry | null;
    /** This is true if the key was deleted because its TTL ended. */
    expired?: boolean;
}

/** Discard cached keys: a snapshot follows. */
export interface Reset {
    /** Distinguishes it from a Revision. */
    type: 'reset';
    /** The reason is `start`, `compacted` or `other-cluster`. */
    reason: string;
}

/** Holds all changes of one revision, or a page of a snapshot. */
export interface Revision {
    /** Distinguishes it from a Reset. */
    type: 'revision';
    /** The revision. */
    number: number;
    /** The changes, in the order in which they were applied. */
    changes: Change[];
    /** Pass this as `since` to resume the watch. It is undefined until the last page of a snapshot. */
    position: string | undefined;
}

/** A put or a deletion in the history of a key. */
export interface KeyChange {
    /** The revision of the change. */
    revision: number;
    /** The version that was stored or deleted. */
    version: number;
    /** The stored bytes, or null for a deletion. */
    value: Uint8Array | null;
    /** The media type of the value. */
    contentType?: string;
    /** When the change was made, by the cluster's clock. */
    time: Date;
    /** The author that the writer gave, or an empty string. It is not authenticated. */
    author: string;
    /** The reason that the writer gave, or an empty string. */
    reason: string;
    /** The authenticated identity of the writer, unless it was anonymous. */
    identity?: string;
}

/** The holders and waiters of a lock. */
export interface LockInfo {
    /** The name of the lock. */
    name: string;
    /** The revision at which it was read. */
    revision: number;
    /** The first 1,000 holders, oldest first. */
    holders: Holder[];
    /** The number of all holders. */
    holderCount: number;
    /** The first 1,000 waiters, in the order of the queue. */
    waiters: Waiter[];
    /** The number of all waiters. */
    queueLength: number;
}

/** A session that waits for a lock. */
export interface Waiter {
    /** The ID of the session. */
    session: string;
    /** The name of the session. */
    sessionName: string;
    /** The mode that it requested. */
    mode: 'exclusive' | 'shared';
    /** When it began to wait for or hold the lock. */
    since: Date;
    /** The metadata of its acquire. */
    metadata: Record<string, unknown>;
}

/** A session that holds a lock. */
export interface Holder extends Waiter {
    /** Its fencing token. */
    token: number;
}

/** A condition of a transaction, on a key or on a lock. */
export type Condition =
    | {key: string, exists?: boolean, revision?: number, version?: number, value?: unknown, content_type?: string}
    | {lock: string, token: number, session?: string};

/** An operation of a transaction. */
export type Operation =
    | {put: {key: string, value: unknown, content_type?: string, session?: string, ttl?: number}}
    | {delete: {key: string, recursive?: boolean}}
    | {get: {key: string}};

/** The result of a transaction. */
export interface Outcome {
    /** This is true if `then` ran, and false if `otherwise` ran. */
    succeeded: boolean;
    /** The revision of the transaction. */
    revision: number;
    /** The results of the `get` operations, by key. */
    got: Map<string, Entry | null>;
}

/** Names a past state: a revision, a time, an age such as `"12h"`, or a tag. */
export type Point = number | Date | string;

/**
 * Maps names that are relative to a prefix to their values. Values other than bytes and strings are encoded as JSON;
 * for those two, a name's extension chooses the content type.
 */
export type Values = Readonly<Record<string, unknown>> | ReadonlyMap<string, unknown>;

/** The result of apply(). */
export interface Applied {
    /** The revision of the deployment. After a dry run, pass it as `ifAsAt`. */
    revision: number;
    /** A rollback to this revision undoes the deployment. It equals `revision` if nothing was written. */
    previousRevision: number;
    /** The number of new keys. */
    created: number;
    /** The number of keys that got another value. */
    changed: number;
    /** The number of keys that were pruned. */
    deleted: number;
    /** The number of keys that already had their value. */
    unchanged: number;
    /** The changes, by full key. This can be null if the request was retried. */
    changes: Map<string, 'created' | 'changed' | 'deleted'> | null;
}

/** Names the state of a prefix at one revision, and keeps its values. */
export interface Tag {
    /** The name of the tag. */
    name: string;
    /** The prefix to which it belongs. */
    prefix: string;
    /** The revision of the state. */
    revision: number;
    /** The number of keys that it keeps. */
    keys: number;
    /** The size of those keys. */
    bytes: number;
    /** When the tag was set, by the cluster's clock. */
    time: Date;
    /** The author that the caller gave, or an empty string. It is not authenticated. */
    author: string;
    /** The reason that the caller gave, or an empty string. */
    reason: string;
    /** The authenticated identity of the caller, unless it was anonymous. */
    identity?: string;
}

/** The work that runs while a lock is held. */
export type Block<T> = (lock: Lock) => T | PromiseLike<T>;

/** The work that runs once for a label. */
export type Job = (run: Run) => unknown;

/** The work that runs while the program is the leader. */
export type Term<T> = (leadership: Leadership) => T | PromiseLike<T>;

/** In Node.js, omitted options default to the environment variables named below. An empty variable or credential is a TypeError. */
export interface ClientOptions {
    /** The default is GAVEL_ENDPOINTS, or in a browser the origin of the page. */
    endpoints?: string | readonly string[];
    /**
     * Whether the client falls back to the addresses that the cluster advertises, when an endpoint fails.
     * The default is GAVEL_DISCOVER, or else true.
     */
    discover?: boolean;
    /**
     * The fingerprint of the only cluster that the client uses. A member of another cluster counts as unreachable, with
     * the code `wrong-cluster`. The default is GAVEL_CLUSTER_FINGERPRINT, or else that of the first response.
     */
    clusterFingerprint?: string;
    /** An access token requires an https://, unix: or loopback endpoint. */
    token?: string;
    /**
     * The file with the access token. The default is GAVEL_TOKEN_FILE. This and the next four options are for Node.js
     * only. The files may be replaced at run time. One that has never been usable gives the error `bad-file`.
     */
    tokenFile?: string;
    /**
     * The file with a JWT, instead of `token` or `tokenFile`. The client signs in with it, and renews its access token.
     * The default is GAVEL_JWT_FILE.
     */
    jwtFile?: string;
    /** The file with the trusted CAs. The default is GAVEL_CA. Revocation lists in it apply to new connections. */
    ca?: string;
    /** The file with the client certificate. The default is GAVEL_CERT. */
    cert?: string;
    /** The file with its key. The default is GAVEL_CERT_KEY, or NAME.key beside the certificate, or else `cert`. */
    certKey?: string;
    /** The default author of writes. */
    author?: string;
    /** The default name of sessions, which identifies the holders of locks. It is `HOST:PID` if omitted. */
    sessionName?: string;
    /** Tests can replace the clock that advances while the machine is suspended. */
    clock?: () => number;
    /** Receives warnings. The default is console.warn. */
    warn?: (message: string) => void;
}

/** The options of every call. */
export interface Cancellable {
    /**
     * Cancels the call, which rejects with the signal's reason. It does not release a lock that is already held, or
     * close a session, registration or cache that is already open.
     */
    signal?: AbortSignal;
}

/** The options of every call that opens a session. */
export interface SessionOptions extends Cancellable {
    /**
     * Sets how long a lock outlives the last keep-alive. The default is 15 s, or 3 min in a browser without workers.
     */
    ttl?: number;
    /** Sets how long a lock stays unavailable after the session expires. */
    lockDelay?: number;
}

/** The options of session(). */
export interface NamedSessionOptions extends SessionOptions {
    /** The default is the client's `sessionName`. */
    name?: string;
    /** Is called when the session is lost. "exit" works as for a lock, unless the session is closed in time. */
    onLost?: 'exit' | 'continue' | ((loss: LockLost) => void);
}

/** The options of lead(). */
export interface LeadOptions extends SessionOptions {
    /** Limits the wait for the lock, also during an outage. 0 tries once without queueing. */
    timeout?: number;
    /** Is shown with the holder or waiter. */
    metadata?: Record<string, unknown>;
    /** Limits the hold time, after which the lock is treated as lost and expires. */
    holdAtMost?: number;
    /**
     * With "exit", the default of a block, the process exits with code 122 unless the lost lock is released before it
     * can pass on. This also works in a worker thread and while the event loop is blocked; a process that is stuck
     * in native code gets SIGKILL. On Linux, its descendants are killed first. If the block ends in time, the
     * subprocesses that it has started and their descendants are killed before the lost lock is released.
     * With a function, which is called at the loss, or with "continue", the program must stop the work itself.
     * A page cannot exit, so its blocks require one of these two. The default of acquire() only logs the loss.
     */
    onLost?: 'exit' | 'continue' | ((loss: LockLost) => void);
}

/** The options of lock() and acquire(). */
export interface LockOptions extends LeadOptions {
    /** Acquires the lock in shared mode. */
    shared?: boolean;
    /** Limits the number of holders, which makes the lock a semaphore. */
    limit?: number;
    /** Uses an existing session instead of a new one. */
    session?: Session;
}

/** The options of runOnce(). It requires `label` or `every`. An explicit undefined for one of them is a TypeError. */
export interface RunOptions extends LeadOptions {
    /** Names the run, such as a date or a version. */
    label?: string;
    /** The job's period, a multiple of 1,000. Without `label`, the label is the period's start by the cluster's clock. */
    every?: number;
    /** Shifts the periods, which are multiples of `every` since 1970 in UTC. */
    offset?: number;
    /** How many runs the label may have until one succeeds. The default is 1. */
    attempts?: number;
    /** Uses an existing session instead of a new one. */
    session?: Session;
}

/** The options of register(). */
export interface RegisterOptions extends Cancellable {
    /** Sets how long the key outlives the last keep-alive. The default is that of a session. */
    ttl?: number;
    /** Gets true each time the key is created, also the first time, and false when it is gone or taken, or its session is lost. */
    onState?: (registered: boolean) => void;
}

/** The options of every write. An explicit undefined as `guard`, `ifRevision` or `session` is a TypeError. */
export interface WriteOptions extends Cancellable {
    /** The write is applied only while all locks of this hold are held; below format level 9, the cluster checks only the first. A put to the key of its election works like proclaim(). */
    guard?: Lock;
    /** One line of text for the key history. The default is the client's `author`. */
    author?: string;
    /** One line of text for the key history. */
    reason?: string;
}

/** The options of put(). */
export interface PutOptions extends WriteOptions {
    /**
     * The write rejects with Conflict unless the key is at this revision. 0 means that it must not exist.
     * For a key that may be missing, write `entry?.revision ?? 0`.
     */
    ifRevision?: number;
    /** The key is deleted when this session expires or is closed. */
    session?: Session;
    /** The key is deleted after this time. A put without it makes the key permanent. */
    ttl?: number;
    /** The default depends on the value: bytes, text or JSON. */
    contentType?: string;
}

/** The options of delete(). */
export interface DeleteOptions extends WriteOptions {
    /** The deletion rejects with Conflict unless the key is at this revision. */
    ifRevision?: number;
    /** Also deletes the keys below this one. */
    recursive?: boolean;
}

/** The options of get() and entries(). */
export interface ReadOptions extends Cancellable {
    /** Reads the state at this point. An explicit undefined is a TypeError. */
    at?: Point;
}

/** The options of apply(). */
export interface ApplyOptions extends WriteOptions {
    /** Deletes the other keys with the prefix, except ephemeral ones. */
    prune?: boolean;
    /** Makes every check, and changes nothing. */
    dryRun?: boolean;
    /** The call rejects with Conflict if the prefix has changed since this point. An explicit undefined is a TypeError. */
    ifAsAt?: Point;
}

/** The options of setTag(). */
export interface TagOptions extends Cancellable {
    /** Tags the state at this point instead of the current one. An explicit undefined is a TypeError. */
    at?: Point;
    /** Without this, the call fails with `tag-exists` if the prefix has a tag of this name. */
    replace?: boolean;
    /** One line of text. The default is the client's `author`. */
    author?: string;
    /** One line of text. */
    reason?: string;
}

/** The options of history(). */
export interface HistoryOptions extends Cancellable {
    /** Limits the number of changes. The default is all that are retained. */
    limit?: number;
}

/** The options of observe(). */
export interface ObserveOptions extends Cancellable {
    /** Gets false and the cause when a request has been failing for 2 s, and true at the next success. */
    onContact?: (connected: boolean, error: GavelError | null) => void;
}

/** The options of watch(). */
export interface WatchOptions extends ObserveOptions {
    /** Resumes an earlier watch after the revision with this `position`, or starts after a point, without a snapshot. */
    since?: Point;
}

/** The options of cache(). */
export interface CacheOptions extends Cancellable {
    /**
     * Gets the changes of each revision, in order, after they are visible. After a reload it gets the difference in
     * one call. It is not called for the initial contents. The cache can be ahead of an async callback, by about
     * 1,000 calls at most, and then becomes stale.
     */
    onChange?: (changes: Change[], revision: number) => void;
    /** Gets each change of the state after the cache has opened. */
    onState?: (state: CacheState) => void;
    /**
     * A file in which the contents are saved, for Node.js only. If it is valid and the cluster does not provide the
     * keys within 2 s, the cache starts from the file, and is stale. A file that is neither empty nor a cache of this
     * prefix gives the error `bad-file`.
     */
    file?: string;
    /** Limits the wait for the first load. The default is 15 s. */
    timeout?: number;
}

/** The options of waitFor(). */
export interface WaitOptions extends Cancellable {
    /** Limits the wait, which is unlimited by default. */
    timeout?: number;
}

/** The base class of the errors of the cluster and the client. An invalid argument throws a TypeError instead. */
export class GavelError extends Error {
    /** Creates an error, for example for a test. */
    constructor(code: string, detail: string, status?: number, problem?: Record<string, any>);
    /** This is the error code, such as `bad-name`. */
    code: string;
    /** This describes the error for people. */
    detail: string;
    /** This is the HTTP status, or 0 if no member responded. */
    status: number;
    /** This is the body of the error response. */
    problem: Record<string, any>;
}

/** No member completed the request in time. A write may have been applied. */
export class Unavailable extends GavelError {
    /** The name of the class. */
    name: 'Unavailable';
}

/** The precondition of a write failed. */
export class Conflict extends GavelError {
    /** The name of the class. */
    name: 'Conflict';
}

/** The timeout expired, and a member reported that the lock is held. The message names the holder. */
export class LockTimeout extends GavelError {
    /** The name of the class. */
    name: 'LockTimeout';
}

/** A lock was lost: another client may hold it now, or soon. For a session, the code is `session-lost`. */
export class LockLost extends GavelError {
    /** The name of the class. */
    name: 'LockLost';
}
