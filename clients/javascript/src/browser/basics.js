// This module provides a browser's clocks and connections.

import {MemberResponse} from '../members.js';
import {freeTurn, recordRoundTrip, turn} from './turns.js';

/** @import {Basics, Settings, Transport} from '../platform.js' */

/** @type {Basics} */
export const basics = {now: () => performance.now(), clock: () => Date.now(), transport};

/** @param {Settings} settings @returns {Record<string, string>} */
export function authorization({token}) {
    return token ? {Authorization: `Bearer ${token}`} : {};
}

/** @param {Settings} settings @returns {Transport} */
function transport(settings) {
    return {
        async exchange({url}, {method, target, body, headers, waits, isPoll, isAnonymous}, signal, onProgress) {
            const began = performance.now();
            const response = await fetch(url + target, {
                method, body: /** @type {BodyInit | undefined} */ (body), signal, cache: 'no-store',
                redirect: 'error', headers: {...headers, ...(!isAnonymous && authorization(settings))}});
            if (!waits && !isPoll) recordRoundTrip(performance.now() - began);
            const pieces = [], reader = response.body?.getReader();
            while (reader) {
                onProgress();
                const {value} = await reader.read();
                if (!value) break;
                pieces.push(value);
            }
            const whole = new Uint8Array(pieces.reduce((sum, piece) => sum + piece.length, 0));
            let at = 0;
            for (const piece of pieces) {
                whole.set(piece, at);
                at += piece.length;
            }
            return new MemberResponse(response.status, (name) => response.headers.get(name) ?? '', whole);
        },
        close() {},
        turn,
        freeTurn,
        recordRoundTrip,
    };
}
