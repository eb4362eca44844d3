// These requests are at or just beyond a limit, and are rejected. They must not reach the replicated log,
// because an entry that the members cannot decode would stop all of them.
import {partsMax, peerAddress} from './unsaid.mjs';

/**
 * @typedef {{id: string, what: string, status: number, body: object, path?: Record<string, string>,
 *     query?: string[][], headers?: Record<string, string>}} Case
 */

/** @type {Case} */
const schema = {
    id: 'setSchema', what: 'a schema', status: 200,
    path: {prefix: 'limits/'}, query: [['force', 'true']], body: {type: 'integer'},
};
const unfitPut = {put: {key: 'limits/a', value: 'x'}};
const holds = {key: 'never/there', exists: false};
const get = {get: {key: 'limits/a'}};

// This may be a retry of an executed write, so it is still proposed, in another form.
/** @type {(body: object) => Case} */
const transaction = body => ({
    id: 'transact', what: 'as many parts as there may be, and a value that does not fit', status: 422,
    headers: {'Idempotency-Key': `limits ${JSON.stringify(Object.keys(body))}`.replaceAll(/[^a-z]/g, '')}, body,
});
/** @type {(bytes: number) => Case} */
const newcomer = bytes => ({
    id: 'addMember', what: `a peer address of ${bytes} bytes`, status: 400,
    body: {name: 'long', peer_address: peerAddress(bytes)},
});

export const limits = [
    schema,
    transaction({if: Array(partsMax - 1).fill(holds), then: [unfitPut]}),
    transaction({then: Array(partsMax - 1).fill(get), else: [unfitPut]}),
    newcomer(257),
    newcomer(259),
].map(({id, what, status, path = {}, query = [], headers = {}, body}) => ({
    id, kind: 'odd', what, expected: {only: [status]}, path, query, headers, body: Buffer.from(JSON.stringify(body)),
}));
