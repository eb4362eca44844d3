// These types describe what the client needs from Node or a browser. Only node/ and browser/ know which it is.

/** @import {Change, ClientOptions, Entry} from '../index.js' */
/** @import {Endpoint} from './endpoints.js' */
/** @import {KeeperChannel} from './channel.js' */
/** @import {Lock} from './lock.js' */
/** @import {MemberResponse, Members, Request} from './members.js' */
/** @import {IssuedToken} from './sign_in.js' */
/** @import {Tree} from './tree.js' */

/**
 * Settings are plain data, so that they can be sent to the worker. `clientId` identifies their client there.
 * `advertised` is the latest Gavel-Endpoints, and `failures` orders the endpoints and addresses that have failed.
 * @typedef {{endpoints: Endpoint[], token?: string, tokenFile?: string, ca?: string, cert?: string,
 *            certKey?: string, addresses?: Map<string, string[]>, lastGood?: LastGood, jwtFile?: string,
 *            clientId?: number, issued?: IssuedToken, discovers?: boolean, fingerprint?: string, advertised?: string,
 *            failures?: Map<string, number>, enclosingSessions?: string[]}} Settings
 */

/**
 * These are the last usable contents of the credential files.
 * @typedef {{token?: string, jwt?: string, trust?: {ca: string, revoked: string[]},
 *            pair?: {cert: string, key: string}}} LastGood
 */

/** @typedef {{revision: number, entries: Tree}} Contents */

/**
 * A CacheStore keeps the contents of a cache between runs. Only `load` rejects, if the file is not its own.
 * @typedef {object} CacheStore
 * @property {() => Promise<{revision: number, entries: Entry[]} | undefined>} load
 * @property {(changes?: Change[]) => void} record It must get every change. Without any, all contents were replaced.
 * @property {(contents: () => Contents) => Promise<void>} save It writes as soon as earlier writes have finished.
 * @property {(contents: () => Contents) => void} saveSoon It combines writes that follow each other closely.
 */

/**
 * A BodyStream is the body of a response that is still arriving. It must be read to its end, or closed.
 * @typedef {{pieces: AsyncIterable<Uint8Array>, close(): void}} BodyStream
 */

/**
 * A turn permits one long-running request. Its signal aborts when other requests are due.
 * @typedef {{signal: AbortSignal, end(): void}} Turn
 */

/**
 * @typedef {object} Transport
 * @property {(endpoint: Endpoint, request: Request, signal: AbortSignal, onProgress: () => void)
 *            => Promise<MemberResponse>} exchange
 * @property {() => void} close
 * @property {(work: () => void) => void} soon It calls `work` after the code that is ready to run now, without a timer.
 * @property {(endpoint: Endpoint) => void} [leave] It closes the idle connections to the endpoint.
 * @property {(ms: number) => void} [recordRoundTrip]
 * @property {(isUrgent: boolean, signal: AbortSignal) => Promise<Turn>} [turn] It exists if connections are scarce.
 * @property {() => {end(): void} | undefined} [freeTurn] It exists with `turn`, and never waits.
 * @property {() => Promise<{end(): void} | undefined>} [lastingTurn] It is like `freeTurn`, for a stream.
 * @property {(request: Request) => boolean} [renew] It exists if credentials come from files. It reads them again,
 *           and returns whether they differ from those that the request last used.
 * @property {() => string} [jwt] It exists if the client signs in, and reads the JWT's file.
 * @property {() => void} [checkToken] It is called after a final refusal, and throws if the token file is the cause.
 */

/**
 * This part of the platform is also available in a worker.
 * @typedef {object} Basics
 * @property {() => number} now It is monotonic, and the same in all threads.
 * @property {() => number} clock It advances while the machine is suspended.
 * @property {(settings: Settings, warnOnce?: (message: string) => void) => Transport} transport
 * @property {(message: string, patience: number) => void} [kill] It ends the process from the keeper's thread.
 */

/**
 * Enclosing knows within which blocks the calling code runs.
 * @typedef {{run<T>(locks: Lock[], block: () => T): T, getStore(): Lock[] | undefined, disable(): void}} Enclosing
 */

/**
 * A Child is a subprocess. `running` is unset when it has exited, and `pipes` names its standard streams.
 * @typedef {{running?: {pid?: number, killed: boolean}, pipes: string[]}} Child
 */

/**
 * @typedef {object} OfMainThread
 * @property {(options: ClientOptions) => Settings} settings
 * @property {() => string} name It identifies this program in the list of sessions.
 * @property {() => string} randomId It returns 16 to 32 characters of [A-Za-z0-9_-], never from a cache.
 * @property {() => Promise<KeeperChannel>} channel
 * @property {(message: string) => void} [exit] It ends the process from its main thread.
 * @property {Enclosing} enclosing
 * @property {(children: Set<Child>, sparesUnsignalled?: boolean) => () => void} [recordDescendants]
 *           It returns a function that kills them.
 * @property {() => void} [releaseSignalListeners] It is called when a block that has subprocesses ends.
 * @property {(path: string, prefix: string, warn: (message: string) => void, closed: AbortSignal) => CacheStore} [cacheFile]
 * @property {(members: Members, target: string, before: () => void) => () => void} [postOnUnload]
 *           It returns a function that cancels the request.
 */

/** @typedef {Basics & OfMainThread} Platform */

export {};
