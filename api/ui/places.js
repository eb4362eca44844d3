// The address says where the page is, so a link means the same to whoever gets it. Names stand behind
// the #, so no proxy logs them.

/** @import {Place} from './shapes.js' */

// A forwarded port may lead to another cluster tomorrow.
const wanders = /^(localhost|.*\.localhost|127\.[\d.]+|\[::1\])$/.test(location.hostname);
let cluster = '';

/** @param {string} name */
export const escaped = (name) => name.split('/').map(encodeURIComponent).join('/');

/** Not URLSearchParams: to the API a + is a +. @param {Record<string, string | number | boolean | undefined>} parameters */
export const queryOf = (parameters) => Object.entries(parameters).filter(([, value]) => value !== undefined)
    .map(([name, value]) => `${name}=${encodeURIComponent(String(value))}`).join('&');

/** @param {string} kind @param {string} [name] @param {Record<string, string | number | undefined>} [parameters] */
export function to(kind, name = '', parameters = {}) {
    const query = queryOf({...parameters, cluster: cluster || undefined});
    return `#/${kind}${name && '/'}${escaped(name)}${query && '?'}${query}`;
}

/** @param {string} text */
function decoded(text) {
    try {
        return decodeURIComponent(text);
    } catch {
        return text;  // Somebody typed a name with a %.
    }
}

/** @returns {Place} */
export function here() {
    const [path, ...query] = location.hash.slice(2).split('?');
    const [kind, ...rest] = path.split('/').map(decoded);
    return {kind, name: rest.join('/'), query: new URLSearchParams(query.join('?'))};
}

/** From now on addresses and links name it, where they have to. @param {string} id */
export function nameCluster(id) {
    if (!wanders) return;
    cluster = id.slice(0, 8);
    if (here().query.has('cluster')) return;
    history.replaceState(null, '', `${location.hash || '#/'}${location.hash.includes('?') ? '&' : '?'}cluster=${cluster}`);
}

/** The cluster that the address means, if that is not the one with this id. @param {string} id */
export function otherCluster(id) {
    const meant = here().query.get('cluster') ?? '';
    return id.startsWith(meant) ? '' : meant;
}
