// Texts as lines: what two have in common, and how their lines end. Pure.

/** @typedef {[' ' | '-' | '+', string]} Line */

// Beyond it, the middles of two texts count as wholly different.
const comparisonsMax = 4e6;

/** @param {Line[0]} sign @returns {(text: string) => Line} */
const signed = (sign) => (text) => [sign, text];

/** @param {string[]} a @param {string[]} b @returns {Line[]} */
function middle(a, b) {
    if (a.length * b.length > comparisonsMax) return [...a.map(signed('-')), ...b.map(signed('+'))];
    const common = Array.from({length: a.length + 1}, () => new Uint16Array(b.length + 1));
    for (let i = a.length - 1; i >= 0; i--) {
        for (let j = b.length - 1; j >= 0; j--) common[i][j] = a[i] === b[j] ? common[i + 1][j + 1] + 1 : Math.max(common[i + 1][j], common[i][j + 1]);
    }
    /** @type {Line[]} */
    const lines = [];
    for (let [i, j] = [0, 0]; i < a.length || j < b.length;) {
        if (i < a.length && a[i] === b[j]) {
            lines.push([' ', a[i++]]);
            j++;
        } else if (i < a.length && (j === b.length || common[i + 1][j] >= common[i][j + 1])) {
            lines.push(['-', a[i++]]);
        } else {
            lines.push(['+', b[j++]]);
        }
    }
    return lines;
}

/** How many at the start and at the end are the same. @param {string[]} a @param {string[]} b */
export function sameEnds(a, b) {
    const shorter = Math.min(a.length, b.length);
    let [start, end] = [0, 0];
    while (start < shorter && a[start] === b[start]) start++;
    while (end < shorter - start && a.at(-1 - end) === b.at(-1 - end)) end++;
    return [start, end];
}

/** @param {string[]} a @param {string[]} b @returns {Line[]} */
export function compare(a, b) {
    const [start, end] = sameEnds(a, b);
    return [...a.slice(0, start).map(signed(' ')), ...middle(a.slice(start, a.length - end), b.slice(start, b.length - end)), ...a.slice(a.length - end).map(signed(' '))];
}

const mark = '\ufeff';
const lineEnd = /\r\n|\r|\n/g;

/** As a textarea has it. @param {string} text */
export const toType = (text) => text.slice(text.startsWith(mark) ? 1 : 0).replace(lineEnd, '\n');

/**
 * What was typed, with the byte-order mark of the original. Lines that stay keep their ends, and new
 * ones end as the one before them does.
 * @param {string} original @param {string} typed
 */
export function asTyped(original, typed) {
    const ends = original.match(lineEnd) ?? [];
    /** @type {[string, string][]} */
    const lines = [];
    let end = ends[0] ?? '\n';
    let at = 0;
    for (const [sign, text] of compare(toType(original).split('\n'), typed.split('\n'))) {
        if (sign !== '+') end = ends[at++] ?? end;
        // A CR and the LF of an empty line behind it would be one end.
        if (sign !== '-') lines.push([text, text === '' && end === '\n' && lines.at(-1)?.[1] === '\r' ? '\r' : end]);
    }
    return (original.startsWith(mark) ? mark : '') + lines.map(([text, own], i) => i < lines.length - 1 ? text + own : text).join('');
}
