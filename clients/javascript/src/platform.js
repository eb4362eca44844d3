// What the client needs of Node or of a browser. Only node/ and browser/ know which one it is.

/** @import {ClientOptions} from '../index.js' */
/** @import {Endpoint} from './endpoints.js' */
/** @import {Keepers} from './keepers.js' */
/** @import {Answer, Request} from './members.js' */

/**
 * Plain data, so that it can go to the worker.
 * @typedef {{endpoints: Endpoint[], token?: string, tokenFile?: string, ca?: string, cert?: string,
 *            certKey?: string, addresses?: Map<string, {address: string, family: number}[]>}} Settings
 */

/**
 * The leave to send a request that waits. Its signal aborts when others are due.
 * @typedef {{signal: AbortSignal, end(): void}} Turn
 */

/**
 * @typedef {object} Transport
 * @property {(endpoint: Endpoint, request: Request, signal: AbortSignal, onProgress: () => void)
 *            => Promise<Answer>} exchange
 * @property {() => void} close
 * @property {(ms: number) => void} [noteRoundTrip]
 * @property {(isUrgent: boolean, signal: AbortSignal) => Promise<Turn>} [turn] Where connections are few.
 */

/**
 * What a worker has, too.
 * @typedef {object} Basics
 * @property {() => number} now It is monotonic, and the same in all threads.
 * @property {() => number} clock It runs on while the machine sleeps.
 * @property {(settings: Settings) => Transport} transport
 * @property {() => void} [kill]
 */

/**
 * @typedef {object} OfMainThread
 * @property {(options: ClientOptions) => Settings} settings
 * @property {() => string} name Of this program, for those who look at its sessions.
 * @property {() => string} randomId 16 to 32 characters of [A-Za-z0-9_-], never from a cache.
 * @property {() => Promise<Keepers>} keepers
 * @property {(code: number) => void} [exit]
 * @property {(settings: Settings, target: string, before: () => void) => () => void} [postAtLeaving]
 *           The function that it gives calls that off.
 */

/** @typedef {Basics & OfMainThread} Platform */

export {};
