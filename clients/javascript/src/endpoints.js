// This module parses the endpoints of the members.

/** @import {Settings} from './platform.js' */

/**
 * @typedef {object} Endpoint
 * @property {string} url
 * @property {string} scheme
 * @property {string} host For a Unix socket, this is its path.
 * @property {number} port
 * @property {string} [zone] The zone of an IPv6 address, such as `%eth0`, selects an interface and is never sent.
 */

/**
 * `scheme` is the default for endpoints that have none.
 * @param {string | readonly string[]} given @param {string} scheme @param {boolean} hasToken
 */
export function parseEndpoints(given, scheme, hasToken) {
    const texts = (typeof given === 'string' ? given.split(',') : given).map((text) => text.trim());
    const endpoints = texts.filter(Boolean).map((text) => parse(text, scheme));
    if (endpoints.length === 0) throw new TypeError('no endpoints were given');
    if (hasToken && endpoints.some((each) => each.scheme === 'http' && !isLoopback(each))) {
        throw new TypeError('an access token requires an https://, unix: or loopback endpoint');
    }
    return endpoints;
}

/**
 * Returns the advertised endpoints that are as safe as the configured ones, and not among them.
 * @param {Settings} settings
 */
export function advertisedIn({advertised = '', endpoints, token, tokenFile, jwtFile}) {
    const needsTls = endpoints.some(({scheme}) => scheme === 'https'), isLocal = endpoints.some(isLoopback);
    return advertised.split(' ').filter((text) => /^https?:\/\//.test(text)).flatMap((text) => {
        try {
            return parseEndpoints([text], 'https', Boolean(token || tokenFile || jwtFile));
        } catch {
            return [];
        }
    }).filter((each) => (each.scheme === 'https' || !needsTls) && (isLocal || !isLoopback(each))
        && !endpoints.some(({url}) => url === each.url));
}

/** @param {string} text @param {string} source It names the option or the variable. */
export function parseFingerprint(text, source) {
    if (!/^[\da-f]{8}$/i.test(text)) throw new TypeError(`${source} must be 8 hexadecimal digits`);
    return text.toLowerCase();
}

/** @param {string} text */
export function isToken(text) {
    return /^[ -~]*$/.test(text);
}

/** @param {string} text @param {string} scheme @returns {Endpoint} */
function parse(text, scheme) {
    if (/^unix:\//i.test(text)) return {url: text, scheme: 'unix', host: text.replace(/^unix:\/+/i, '/'), port: 0};
    const [written = '', name] = /%(?:25)?([\w.~-]+)(?=\])/.exec(text) ?? [], zone = name && `%${name}`;
    const parts = /^(?:(https?):\/\/)?(\[[\da-f:.]+\]|[^\s/:@?#[\]\\]+)(?::(\d+))?\/*$/i.exec(text.replace(written, ''));
    if (!parts) throw new TypeError(`invalid endpoint ${text}: expected http://HOST:PORT or unix:/PATH`);
    const port = Number(parts[3] ?? 7400);
    const url = new URL(`${parts[1] ?? scheme}://${parts[2]}:${port}`);
    return {url: url.origin.replace(']', `${zone ?? ''}]`), scheme: url.protocol.slice(0, -1),
            host: url.hostname.replace(/[[\]]/g, ''), port, zone};
}

/** @param {Endpoint} endpoint */
function isLoopback({scheme, host}) {
    return scheme === 'unix' || /^(localhost|::1|127(\.\d+){3})$/.test(host);
}
