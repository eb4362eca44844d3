// This is the entry point for browsers and bundlers. Nothing that it imports depends on Node.

/* global Worker */

import {Client} from '../client.js';
import {parseEndpoints} from '../endpoints.js';
import {keeper} from '../keeper.js';
import {KeeperChannel} from '../channel.js';
import {after} from '../waiting.js';
import {authorization, basics} from './basics.js';

export {Conflict, GavelError, LockLost, LockTimeout, Unavailable} from '../errors.js';

/** @import {ClientOptions} from '../../index.js' */
/** @import {Lock} from '../lock.js' */
/** @import {Members} from '../members.js' */
/** @import {Enclosing, Platform} from '../platform.js' */

// Hidden pages run timers once a minute.
const TTL_WITHOUT_WORKER = 180_000;
const STARTING = 10_000;

/** @type {Promise<KeeperChannel> | undefined} */
let started;
/** @type {Promise<unknown> | undefined} An unloaded page may be restored, and opens no session until then. */
let shown;

/** @returns {Promise<KeeperChannel>} */
function startWorker() {
    return new Promise((resolve, reject) => {
        // Bundlers recognise a worker only in exactly this form.
        const worker = new Worker(new URL('./worker.js', import.meta.url), {type: 'module'});
        const channel = new KeeperChannel((key, order) => worker.postMessage({now: performance.now(), key, order}));
        const fail = () => {
            worker.terminate();
            reject(new Error('the keep-alive worker failed'));
            channel.fail();
        };
        const timer = after(STARTING, fail);
        worker.onerror = fail;
        worker.onmessage = ({data: {isReady, key, event}}) => {
            worker.postMessage({now: performance.now()});
            if (!isReady) return channel.dispatch(key, event);
            clearTimeout(timer);
            worker.onerror = () => {
                started = undefined;
                fail();
            };
            resolve(channel);
        };
    });
}

function withoutWorker() {
    const handle = keeper(basics, (key, event) => queueMicrotask(() => channel.dispatch(key, event)));
    /** @type {KeeperChannel} */
    const channel = new KeeperChannel(handle, TTL_WITHOUT_WORKER);
    return channel;
}

/** @param {ClientOptions} options */
function settings({endpoints, token, tokenFile, jwtFile, ca, cert, certKey, discover = true}) {
    if (tokenFile || jwtFile || ca || cert || certKey) {
        throw new TypeError('jwtFile, tokenFile, ca, cert and certKey are not supported in a browser');
    }
    const {protocol, hostname, port} = globalThis.location ?? {};
    const scheme = protocol === 'https:' ? 'https' : 'http';
    endpoints ??= hostname ? `${hostname}:${port || {http: 80, https: 443}[scheme]}` : [];
    const parsed = parseEndpoints(endpoints, scheme, Boolean(token));
    if (parsed.some((each) => each.scheme === 'unix')) throw new TypeError('Unix sockets are not supported in a browser');
    if (parsed.some((each) => each.zone)) throw new TypeError('IPv6 zones are not supported in a browser');
    return {endpoints: parsed, token, discovers: discover};
}

/** @param {Members} members @param {string} target @param {() => void} before */
function postOnUnload({settings, directory}, target, before) {
    const leave = () => {
        shown ??= new Promise((resolve) => globalThis.addEventListener('pageshow', resolve, {once: true}))
            .then(() => shown = undefined);
        before();
        // There is no time to find out which member is reachable.
        for (const {url} of directory.order) {
            if ('keepalive' in Request.prototype) {
                fetch(url + target, {method: 'POST', keepalive: true, headers: {...directory.headers(), ...authorization(settings)}})
                    .catch(() => {});
            } else {
                navigator.sendBeacon(url + target);
            }
        }
    };
    globalThis.addEventListener?.('pagehide', leave, {once: true});
    return () => globalThis.removeEventListener?.('pagehide', leave);
}

/** @type {Lock[] | undefined} */
let enclosingLocks;

/** @type {Enclosing} A browser cannot follow a block beyond its first `await`. */
const enclosing = {
    run(locks, block) {
        const outer = enclosingLocks;
        enclosingLocks = locks;
        try {
            return block();
        } finally {
            enclosingLocks = outer;
        }
    },
    getStore: () => enclosingLocks,
    disable() {},
};

/** @type {Platform} */
const platform = {
    ...basics,
    settings,
    name: () => `page of ${globalThis.location?.host}`,
    // randomUUID() is unavailable on pages that are served without TLS.
    randomId: () => [...crypto.getRandomValues(new Uint32Array(4))].map((each) => each.toString(16).padStart(8, '0')).join(''),
    async channel() {
        await shown;
        return started ??= startWorker().catch(withoutWorker);
    },
    postOnUnload,
    enclosing,
};

export class Gavel extends Client {
    /** @param {ClientOptions} options */
    constructor(options = {}) {
        super(platform, options);
    }
}
