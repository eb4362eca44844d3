// The package as browsers and their bundlers load it. Nothing that it imports knows Node.

/* global Worker */

import {Client} from '../client.js';
import {parseEndpoints} from '../endpoints.js';
import {keeper} from '../keeper.js';
import {Keepers} from '../keepers.js';
import {after} from '../waiting.js';
import {authorization, basics} from './basics.js';

export {Conflict, GavelError, LockLost, LockTimeout, Unavailable} from '../errors.js';

/** @import {ClientOptions} from '../../index.js' */
/** @import {Platform, Settings} from '../platform.js' */

// Hidden pages run timers once a minute.
const TTL_WITHOUT_WORKER = 180_000;
const STARTING = 10_000;

/** @type {Promise<Keepers> | undefined} */
let started;
/** @type {Promise<unknown> | undefined} A page that was left may come back, and opens no session until then. */
let shown;

/** @returns {Promise<Keepers>} */
function startWorker() {
    return new Promise((resolve, reject) => {
        // Bundlers know a worker by this very form.
        const worker = new Worker(new URL('./worker.js', import.meta.url), {type: 'module'});
        const keepers = new Keepers((key, order) => worker.postMessage({now: performance.now(), key, order}));
        const fail = () => {
            worker.terminate();
            reject(new Error('the keep-alive worker failed'));
            keepers.fail();
        };
        const timer = after(STARTING, fail);
        worker.onerror = fail;
        worker.onmessage = ({data: {isReady, key, news}}) => {
            worker.postMessage({now: performance.now()});
            if (!isReady) return keepers.hear(key, news);
            clearTimeout(timer);
            worker.onerror = () => {
                started = undefined;
                fail();
            };
            resolve(keepers);
        };
    });
}

function withoutWorker() {
    const obey = keeper(basics, (key, news) => queueMicrotask(() => keepers.hear(key, news)));
    /** @type {Keepers} */
    const keepers = new Keepers(obey, TTL_WITHOUT_WORKER);
    return keepers;
}

/** @param {ClientOptions} options */
function settings({endpoints, token, tokenFile, ca, cert, certKey}) {
    if (tokenFile || ca || cert || certKey) throw new TypeError('tokenFile, ca, cert and certKey are not supported in a browser');
    const {protocol, hostname, port} = globalThis.location ?? {};
    const scheme = protocol === 'https:' ? 'https' : 'http';
    endpoints ??= hostname ? `${hostname}:${port || {http: 80, https: 443}[scheme]}` : [];
    const parsed = parseEndpoints(endpoints, scheme, Boolean(token));
    if (parsed.some((each) => each.scheme === 'unix')) throw new TypeError('Unix sockets are not supported in a browser');
    return {endpoints: parsed, token};
}

/** @param {Settings} settings @param {string} target @param {() => void} before */
function postAtLeaving(settings, target, before) {
    const leave = () => {
        shown ??= new Promise((resolve) => globalThis.addEventListener('pageshow', resolve, {once: true}))
            .then(() => shown = undefined);
        before();
        // No time is left to find out which member lives.
        for (const {url} of settings.endpoints) {
            if ('keepalive' in Request.prototype) {
                fetch(url + target, {method: 'POST', keepalive: true, headers: authorization(settings)})
                    .catch(() => {});
            } else {
                navigator.sendBeacon(url + target);
            }
        }
    };
    globalThis.addEventListener?.('pagehide', leave, {once: true});
    return () => globalThis.removeEventListener?.('pagehide', leave);
}

/** @type {Platform} */
const platform = {
    ...basics,
    settings,
    name: () => `page of ${globalThis.location?.host}`,
    // randomUUID() is missing from pages that come without TLS.
    randomId: () => [...crypto.getRandomValues(new Uint32Array(4))].map((each) => each.toString(16).padStart(8, '0')).join(''),
    async keepers() {
        await shown;
        return started ??= startWorker().catch(withoutWorker);
    },
    postAtLeaving,
};

export class Gavel extends Client {
    /** @param {ClientOptions} options */
    constructor(options = {}) {
        super(platform, options);
    }
}
