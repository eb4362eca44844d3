// This module writes the keys of elections and registrations, which must not destroy another client's key.

import {Conflict, GavelError, codeOf} from './errors.js';
import {Request, inPath} from './members.js';
import {revisionIn} from './values.js';

/** @import {Members} from './members.js' */

/**
 * Reads the revision and the session of a key. A missing key has revision 0, and an ordinary key has no session.
 * @param {Members} members @param {string} key @param {AbortSignal} [signal]
 */
export async function ownerOf(members, key, signal) {
    try {
        const response = await members.call(new Request('GET', `/v1/config/${inPath(key)}`), {signal});
        return {revision: revisionIn(response), session: response.header('gavel-session')};
    } catch (error) {
        if (codeOf(error) === 'key-not-found') return {revision: 0, session: ''};
        throw error;
    }
}

/**
 * Resolves to the revision of the put, or to 0 if the key belongs to a session that `mayReplace` rejects.
 * `revision` is that of the caller's previous put, or 0.
 * @param {Members} members @param {string} key @param {(condition: {ifRevision?: number}) => Promise<number>} put
 * @param {{revision: number, mayReplace: (session: string) => boolean, signal?: AbortSignal}} terms
 */
export async function putEphemeral(members, key, put, {revision, mayReplace, signal}) {
    for (;;) {
        try {
            return await put({ifRevision: revision});
        } catch (error) {
            // A condition requires the permission to read. From level 9, the cluster itself protects an ordinary key.
            if (isForbidden(error)) return put({});
            if (!(error instanceof Conflict)) throw error;
        }
        const owner = await ownerOf(members, key, signal);
        if (owner.revision && !owner.session) {
            throw new GavelError('key-not-ephemeral', `${key} is an ordinary key: delete it, or use another name`, 409);
        }
        if (owner.revision && !mayReplace(owner.session)) return 0;
        revision = owner.revision;
    }
}

/** @param {unknown} error */
export function isForbidden(error) {
    return error instanceof GavelError && error.status === 403;
}
