// Enables access control for the second half of the requests.
import {generateKeyPairSync, sign} from 'node:crypto';
import {call, carry} from './http.mjs';

// The requests must not change these, or they would revoke their own token.
export const own = {identity: 'driver', policy: 'operators', token: ''};

const {publicKey, privateKey} = generateKeyPairSync('ed25519');
export const issuer = {
    issuer: 'https://issuer.example',
    audience: 'gavel',
    keys: {keys: [publicKey.export({format: 'jwk'})]},
    rules: [{claims: {sub: 'job-*'}, identity: own.identity}],
};

/** @param {string} subject */
export function jwtFor(subject) {
    const claims = {iss: issuer.issuer, aud: issuer.audience, sub: subject, exp: Math.floor(Date.now() / 1000) + 600};
    const signed = [{alg: 'EdDSA'}, claims].map(part => Buffer.from(JSON.stringify(part)).toString('base64url')).join('.');
    return `${signed}.${sign(null, Buffer.from(signed), privateKey).toString('base64url')}`;
}

/**
 * @param {string} endpoint
 * @param {string} method
 * @param {string} target
 * @param {object} [body]
 */
async function ask(endpoint, method, target, body) {
    const answer = await call(endpoint, {method, target, headers: {}, body: body && Buffer.from(JSON.stringify(body))});
    if (answer.status >= 300) throw new Error(`${method} ${target}: ${answer.body}`);
    return JSON.parse(answer.body);
}

/** @param {string} socket */
export async function switchOn(socket) {
    // The addresses of members that requests have added do not look like loopback.
    const {members} = await ask(socket, 'GET', '/v1/members');
    for (const {member_id: id} of members) {
        if (id > 3) await ask(socket, 'DELETE', `/v1/members/${id}?force=true`);
    }
    await ask(socket, 'POST', '/v1/access/enable');
    await ask(socket, 'PUT', `/v1/access/identities/${own.identity}`, {policies: [own.policy]});
    await ask(socket, 'PUT', `/v1/access/issuers/${own.identity}`, issuer);
    const made = await ask(socket, 'POST', '/v1/access/tokens', {identity: own.identity});
    own.token = made.id;
    carry(made.token);
}

/**
 * Returns the response to a stream whose token is revoked while it is open.
 * @param {string} socket
 * @param {string} endpoint
 * @param {{method: string, target: string}} request
 */
export async function revokedStream(socket, endpoint, request) {
    await ask(socket, 'PUT', '/v1/access/identities/anonymous', {policies: []});
    const made = await ask(socket, 'POST', '/v1/access/tokens', {identity: own.identity});
    return call(endpoint, {
        ...request,
        headers: {Authorization: `Bearer ${made.token}`},
        whenStreaming: () => ask(socket, 'DELETE', `/v1/access/tokens/${made.id}`),
    });
}
