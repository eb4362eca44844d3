// This module provides a browser's clocks and connections.

import {MemberResponse} from '../members.js';
import {joined} from '../values.js';
import {freeTurn, lastingTurn, recordRoundTrip, turn} from './turns.js';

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
        async exchange({url}, {method, target, body, headers, waits, isPoll, isAnonymous, isStreamed}, signal, onProgress) {
            const began = performance.now();
            const response = await fetch(url + target, {
                method, body: /** @type {BodyInit | undefined} */ (body), signal, cache: 'no-store',
                redirect: 'error', headers: {...headers, ...(!isAnonymous && authorization(settings))}});
            if (!waits && !isPoll) recordRoundTrip(performance.now() - began);
            const reader = response.body?.getReader();
            const answer = new MemberResponse(response.status, (name) => response.headers.get(name) ?? '', new Uint8Array());
            onProgress();
            if (isStreamed && response.status === 200) {
                answer.stream = {pieces: piecesOf(reader), close: () => void reader?.cancel().catch(() => {})};
                return answer;
            }
            const pieces = [];
            for await (const piece of piecesOf(reader)) {
                pieces.push(piece);
                onProgress();
            }
            answer.body = joined(pieces);
            return answer;
        },
        close() {},
        soon: (work) => queueMicrotask(work),
        turn,
        freeTurn,
        lastingTurn,
        recordRoundTrip,
    };
}

/** Not every browser can iterate over a body. @param {ReadableStreamDefaultReader<Uint8Array>} [reader] */
async function* piecesOf(reader) {
    try {
        for (let piece; (piece = (await reader?.read())?.value);) yield piece;
    } finally {
        reader?.cancel().catch(() => {});
    }
}
