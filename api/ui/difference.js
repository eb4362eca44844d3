// This module renders a diff with signs, labels for screen readers and colours that suit colour-blind users.

import {h} from './dom.js';
import {indentJson, jsonErrorIn} from './json.js';
import {commonAffixes, compare} from './lines.js';

/** @import {Line} from './lines.js' */

const contextLines = 3;

/** Pairs removed lines with the added lines that follow, if their numbers are equal. @param {Line[]} lines */
function pairUp(lines) {
    /** @type {Map<number, string>} */
    const pairs = new Map();
    for (let i = 0; i < lines.length;) {
        let removedEnd = i;
        while (lines[removedEnd]?.[0] === '-') removedEnd++;
        let addedEnd = removedEnd;
        while (lines[addedEnd]?.[0] === '+') addedEnd++;
        for (let k = i; k < removedEnd && addedEnd - removedEnd === removedEnd - i; k++) pairs.set(k, lines[k + removedEnd - i][1]).set(k + removedEnd - i, lines[k][1]);
        i = Math.max(addedEnd, i + 1);
    }
    return pairs;
}

/** @param {string} text @param {string | undefined} other */
function highlight(text, other) {
    if (other === undefined) return text;
    const characters = [...text];
    const [start, end] = commonAffixes(characters, [...other]);
    return [characters.slice(0, start).join(''), h('mark', null, characters.slice(start, characters.length - end).join('')), characters.slice(characters.length - end).join('')];
}

/** @param {string | null} before @param {string | null} after */
function renderLines(before, after) {
    // A CR is shown unless all lines of both end with CR LF.
    const end = /(^|[^\r])\n/.test(before ?? '') || /(^|[^\r])\n/.test(after ?? '') ? '\n' : '\r\n';
    const lines = compare(before?.split(end) ?? [], after?.split(end) ?? []);
    const pairs = pairUp(lines);
    const isNear = lines.map((_, i) => lines.slice(Math.max(0, i - contextLines), i + contextLines + 1).some(([sign]) => sign !== ' '));
    /** @param {string} kind @param {string} sign @param {string} label @param {ReturnType<typeof highlight>} text */
    const row = (kind, sign, label, text) => h('span', {class: kind}, h('span', {class: 'sign', 'aria-hidden': 'true'}, sign), h('span', {class: 'unseen'}, label), text, '\n');
    return h('pre', {class: 'diff', tabindex: 0}, lines.flatMap(([sign, text], i) => {
        if (!isNear[i]) return i === 0 || isNear[i - 1] ? [row('left-out', '…', 'unchanged lines', '')] : [];
        if (sign === ' ') return [row('', ' ', '', text)];
        return [sign === '-' ? row('was', '−', 'removed: ', highlight(text, pairs.get(i))) : row('becomes', '+', 'added: ', highlight(text, pairs.get(i)))];
    }));
}

/** In one line of JSON, two small changes would look like one long change. @param {string | null} before @param {string | null} after */
function renderDiff(before, after) {
    if (before === after) return h('p', {class: 'quiet'}, 'No differences.');
    if (before === null || after === null || [before, after].some(jsonErrorIn) || [before, after].every((each) => each.trim().includes('\n'))) return renderLines(before, after);
    const [from, into] = [before, after].map(indentJson);
    if (from === into || !(from + into).includes('\n')) return renderLines(before, after);
    return h('div', null, renderLines(from, into), h('p', {class: 'quiet'}, 'Formatted for comparison; the stored text is not reformatted.'));
}

/** @type {{before: string | null, after: string | null, node: HTMLElement}[]} */
let cache = [];

/**
 * The result is cached, because the page renders every second and a comparison may be slow.
 * A text is null if the key does not exist. @param {string | null} before @param {string | null} after
 */
export function diffView(before, after) {
    const entry = cache.find((each) => each.before === before && each.after === after) ?? {before, after, node: renderDiff(before, after)};
    cache = [entry, ...cache.filter((each) => each !== entry)].slice(0, 3);
    return entry.node.cloneNode(true);
}
