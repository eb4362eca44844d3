// The URL identifies the view, so links can be shared. Names are in the fragment, so that no proxy logs them.

/** @import {Place} from './shapes.js' */

// A forwarded port may lead to another cluster tomorrow.
const mayBeForwarded = /^(localhost|.*\.localhost|127\.[\d.]+|\[::1\])$/.test(location.hostname);
let cluster = '';

/** @param {string} name */
export const encodePath = (name) => name.split('/').map(encodeURIComponent).join('/');

/** @param {Record<string, string | number | boolean | undefined>} parameters */
export const queryOf = (parameters) => Object.entries(parameters).filter(([, value]) => value !== undefined)
    .map(([name, value]) => `${name}=${encodeURIComponent(String(value))}`).join('&');

/** @param {string} kind @param {string} [name] @param {Record<string, string | number | undefined>} [parameters] */
export function hrefTo(kind, name = '', parameters = {}) {
    const query = queryOf({...parameters, cluster: cluster || undefined});
    return `#/${kind}${name && '/'}${encodePath(name)}${query && '?'}${query}`;
}

/** @param {string} text */
function decoded(text) {
    try {
        return decodeURIComponent(text);
    } catch {
        return text;  // The user typed a name that contains a %.
    }
}

/** @returns {Place} */
export function currentRoute() {
    const [path, ...query] = location.hash.slice(2).split('?');
    const [kind, ...rest] = path.split('/').map(decoded);
    return {kind, name: rest.join('/'), query: new URLSearchParams(query.join('?'))};
}

/** Adds the cluster ID to the URL and to all later links, if the host may be a forwarded port. @param {string} id */
export function pinCluster(id) {
    if (!mayBeForwarded) return;
    cluster = id.slice(0, 8);
    if (currentRoute().query.has('cluster')) return;
    history.replaceState(null, '', `${location.hash || '#/'}${location.hash.includes('?') ? '&' : '?'}cluster=${cluster}`);
}

/** Returns the cluster that the URL names if it differs from this ID, and otherwise an empty string. @param {string} id */
export function mismatchedCluster(id) {
    const expected = currentRoute().query.get('cluster') ?? '';
    return id.startsWith(expected) ? '' : expected;
}
