// A Directory knows which cluster a client belongs to, and in which order its endpoints are tried.

import {advertisedIn} from './endpoints.js';

/** @import {Endpoint} from './endpoints.js' */
/** @import {Settings} from './platform.js' */

// An advertised endpoint is verified at most this often.
const VERIFICATION_PAUSE = 250;

export class Directory {
    /** @type {Endpoint[]} These endpoints may get requests. The best comes first. */
    order = [];
    #settings;
    #verify;
    /** @type {{endpoint: Endpoint, isVerified: boolean, verifiesAt: number}[]} */
    #advertised = [];
    // The list may have come with the failure that makes it necessary, or from the other thread after it.
    #isExploring = false;

    /**
     * Its knowledge is kept in the settings, so that the keeper starts with it.
     * @param {Settings} settings
     * @param {(endpoint: Endpoint) => Promise<string>} verify It asks for the fingerprint, without a token.
     */
    constructor(settings, verify) {
        this.#settings = settings;
        this.#verify = verify;
        this.#readList();
    }

    // Returns the number of members, as far as the usable endpoints show it.
    get count() {
        const {length} = this.#settings.endpoints;
        return Math.max(length, this.order.length - length);
    }

    /** @returns {Record<string, string>} */
    headers() {
        const {fingerprint, discovers, advertised = '0'} = this.#settings;
        return {...(fingerprint && {'If-Cluster': fingerprint}),
                ...(discovers && {'Known-Endpoints': advertised.split(' ', 1)[0]})};
    }

    /**
     * Takes the values of Gavel-Cluster and Gavel-Endpoints. Returns whether anything was new.
     * @param {string} [fingerprint] @param {string} [advertised]
     */
    learn(fingerprint, advertised) {
        const settings = this.#settings, isFirst = !settings.fingerprint;
        if (!fingerprint || fingerprint !== (settings.fingerprint ||= fingerprint)) return false;
        if (!settings.discovers || !advertised || advertised === settings.advertised) return isFirst;
        settings.advertised = advertised;
        this.#readList();
        if (this.#isExploring) this.explore();
        return true;
    }

    /** @param {Endpoint} endpoint */
    demote(endpoint) {
        recordFailure(this.#settings, endpoint.url);
        this.#sort();
    }

    /**
     * Verifies advertised endpoints in the background, so that those which this client cannot reach never delay a
     * request. An endpoint that has failed must be verified again.
     * @param {Endpoint} [failed]
     */
    explore(failed) {
        this.#isExploring = true;
        for (const each of this.#advertised) {
            if (each.endpoint.url === failed?.url) each.isVerified = false;
            if (each.isVerified || performance.now() < each.verifiesAt) continue;
            each.verifiesAt = Infinity;
            void this.#verify(each.endpoint).catch(() => '').then((fingerprint) => {
                each.isVerified = fingerprint === this.#settings.fingerprint;
                each.verifiesAt = each.isVerified ? 0 : performance.now() + VERIFICATION_PAUSE;
                this.#sort();
            });
        }
        this.#sort();
    }

    #readList() {
        const known = new Map(this.#advertised.map((each) => [each.endpoint.url, each]));
        this.#advertised = advertisedIn(this.#settings).map((endpoint) =>
            known.get(endpoint.url) ?? {endpoint, isVerified: false, verifiesAt: 0});
        this.#sort();
    }

    #sort() {
        const verified = this.#advertised.filter((each) => each.isVerified).map((each) => each.endpoint);
        this.order = failedLast(this.#settings, [...this.#settings.endpoints, ...verified], ({url}) => url);
    }
}

/** @param {Settings} settings @param {string} target It names an endpoint, or one address of an endpoint. */
export function recordFailure(settings, target) {
    const failures = settings.failures ??= new Map();
    failures.set(target, Math.max(0, ...failures.values()) + 1);
}

/**
 * @template T
 * @param {Settings} settings @param {T[]} all @param {(each: T) => string} targetOf
 */
export function failedLast({failures}, all, targetOf) {
    const rank = (/** @type {T} */ each) => failures?.get(targetOf(each)) ?? 0;
    return [...all].sort((one, other) => rank(one) - rank(other));
}
