// These types describe what the client needs from Node or a browser. Only node/ and browser/ know which it is.

/** @import {ClientOptions} from '../index.js' */
/** @import {Endpoint} from './endpoints.js' */
/** @import {KeeperChannel} from './channel.js' */
/** @import {MemberResponse, Request} from './members.js' */

/**
 * Settings are plain data, so that they can be sent to the worker.
 * @typedef {{endpoints: Endpoint[], token?: string, tokenFile?: string, ca?: string, cert?: string,
 *            certKey?: string, addresses?: Map<string, {address: string, family: number}[]>}} Settings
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
 * @property {(ms: number) => void} [recordRoundTrip]
 * @property {(isUrgent: boolean, signal: AbortSignal) => Promise<Turn>} [turn] It exists if connections are scarce.
 */

/**
 * This part of the platform is also available in a worker.
 * @typedef {object} Basics
 * @property {() => number} now It is monotonic, and the same in all threads.
 * @property {() => number} clock It advances while the machine is suspended.
 * @property {(settings: Settings) => Transport} transport
 * @property {() => void} [kill]
 */

/**
 * @typedef {object} OfMainThread
 * @property {(options: ClientOptions) => Settings} settings
 * @property {() => string} name It identifies this program in the list of sessions.
 * @property {() => string} randomId It returns 16 to 32 characters of [A-Za-z0-9_-], never from a cache.
 * @property {() => Promise<KeeperChannel>} channel
 * @property {(code: number) => void} [exit]
 * @property {(settings: Settings, target: string, before: () => void) => () => void} [postOnUnload]
 *           It returns a function that cancels the request.
 */

/** @typedef {Basics & OfMainThread} Platform */

export {};
