// What differs between two texts: signs, words for those who listen, and colours that everybody tells apart.

import {h} from './dom.js';
import {compare, sameEnds} from './lines.js';

/** @import {Line} from './lines.js' */

const around = 3;

/** Where as many lines went as came after them, one stands for the other. @param {Line[]} lines */
function pairUp(lines) {
    /** @type {Map<number, string>} */
    const pairs = new Map();
    for (let i = 0; i < lines.length;) {
        let was = i;
        while (lines[was]?.[0] === '-') was++;
        let becomes = was;
        while (lines[becomes]?.[0] === '+') becomes++;
        for (let k = i; k < was && becomes - was === was - i; k++) pairs.set(k, lines[k + was - i][1]).set(k + was - i, lines[k][1]);
        i = Math.max(becomes, i + 1);
    }
    return pairs;
}

/** @param {string} text @param {string | undefined} other */
function marked(text, other) {
    if (other === undefined) return text;
    const own = [...text];
    const [start, end] = sameEnds(own, [...other]);
    return [own.slice(0, start).join(''), h('mark', null, own.slice(start, own.length - end).join('')), own.slice(own.length - end).join('')];
}

/** @param {string} before @param {string} after */
function drawn(before, after) {
    if (before === after) return h('p', {class: 'quiet'}, 'No differences.');
    // A CR is shown unless all lines of both end with CR LF.
    const end = /(^|[^\r])\n/.test(before) || /(^|[^\r])\n/.test(after) ? '\n' : '\r\n';
    const lines = compare(before.split(end), after.split(end));
    const pairs = pairUp(lines);
    const isNear = lines.map((_, i) => lines.slice(Math.max(0, i - around), i + around + 1).some(([sign]) => sign !== ' '));
    /** @param {string} kind @param {string} sign @param {string} word @param {ReturnType<typeof marked>} text */
    const row = (kind, sign, word, text) => h('span', {class: kind}, h('span', {class: 'sign', 'aria-hidden': 'true'}, sign), h('span', {class: 'unseen'}, word), text, '\n');
    return h('pre', {class: 'diff', tabindex: 0}, lines.flatMap(([sign, text], i) => {
        if (!isNear[i]) return i === 0 || isNear[i - 1] ? [row('left-out', '…', 'unchanged lines', '')] : [];
        if (sign === ' ') return [row('', ' ', '', text)];
        return [sign === '-' ? row('was', '−', 'removed: ', marked(text, pairs.get(i))) : row('becomes', '+', 'added: ', marked(text, pairs.get(i)))];
    }));
}

/** @type {{before: string, after: string, node: HTMLElement}[]} */
let latest = [];

/** The page is drawn each second, and a comparison may take long. @param {string} before @param {string} after */
export function difference(before, after) {
    const known = latest.find((each) => each.before === before && each.after === after) ?? {before, after, node: drawn(before, after)};
    latest = [known, ...latest.filter((each) => each !== known)].slice(0, 3);
    return known.node.cloneNode(true);
}
