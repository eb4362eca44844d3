// This module parses the endpoints of the members.

/**
 * @typedef {object} Endpoint
 * @property {string} url
 * @property {string} scheme
 * @property {string} host For a Unix socket, this is its path.
 * @property {number} port
 */

/**
 * `scheme` is the default for endpoints that have none.
 * @param {string | readonly string[]} given @param {string} scheme @param {boolean} hasToken
 */
export function parseEndpoints(given, scheme, hasToken) {
    const texts = (typeof given === 'string' ? given.split(',') : given).map((text) => text.trim());
    const endpoints = texts.filter(Boolean).map((text) => parse(text, scheme));
    if (endpoints.length === 0) throw new TypeError('no endpoints were given');
    if (hasToken && !endpoints.every(isPrivate)) {
        throw new TypeError('an access token requires an https://, unix: or loopback endpoint');
    }
    return endpoints;
}

/** @param {string} text */
export function isToken(text) {
    return /^[ -~]*$/.test(text);
}

/** @param {string} text @param {string} scheme @returns {Endpoint} */
function parse(text, scheme) {
    if (/^unix:\//i.test(text)) return {url: text, scheme: 'unix', host: text.replace(/^unix:\/+/i, '/'), port: 0};
    const parts = /^(?:(https?):\/\/)?(\[[\da-f:.]+\]|[^\s/:@?#[\]\\]+)(?::(\d+))?\/*$/i.exec(text);
    if (!parts) throw new TypeError(`invalid endpoint ${text}: expected http://HOST:PORT or unix:/PATH`);
    const port = Number(parts[3] ?? 7400);
    const url = new URL(`${parts[1] ?? scheme}://${parts[2]}:${port}`);
    return {url: url.origin, scheme: url.protocol.slice(0, -1), host: url.hostname.replace(/[[\]]/g, ''), port};
}

/** @param {Endpoint} endpoint */
function isPrivate({scheme, host}) {
    return scheme !== 'http' || /^(localhost|::1|127(\.\d+){3})$/.test(host);
}
