// These pure functions compare texts line by line and preserve line endings.

/** @typedef {[' ' | '-' | '+', string]} Line */

// Above this limit, the middle parts of two texts count as completely different.
const comparisonsMax = 4e6;

/** @param {Line[0]} sign @returns {(text: string) => Line} */
const withSign = (sign) => (text) => [sign, text];

/** @param {string[]} a @param {string[]} b @returns {Line[]} */
function diffMiddle(a, b) {
    if (a.length * b.length > comparisonsMax) return [...a.map(withSign('-')), ...b.map(withSign('+'))];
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

/** Returns the lengths of the common prefix and the common suffix. @param {string | string[]} a @param {string | string[]} b */
export function commonAffixes(a, b) {
    const shorter = Math.min(a.length, b.length);
    let [start, end] = [0, 0];
    while (start < shorter && a[start] === b[start]) start++;
    while (end < shorter - start && a.at(-1 - end) === b.at(-1 - end)) end++;
    return [start, end];
}

/** @param {string[]} a @param {string[]} b @returns {Line[]} */
export function compare(a, b) {
    const [start, end] = commonAffixes(a, b);
    return [...a.slice(0, start).map(withSign(' ')), ...diffMiddle(a.slice(start, a.length - end), b.slice(start, b.length - end)), ...a.slice(a.length - end).map(withSign(' '))];
}

const byteOrderMark = '\ufeff';
const lineEnd = /\r\n|\r|\n/g;

/** Returns the text as a textarea would hold it. @param {string} text */
export const toEditorText = (text) => text.slice(text.startsWith(byteOrderMark) ? 1 : 0).replace(lineEnd, '\n');

/**
 * Returns the typed text with the byte-order mark of the original. Unchanged lines keep their endings,
 * and a new line gets the ending of the previous one.
 * @param {string} original @param {string} typed
 */
export function fromEditorText(original, typed) {
    const ends = original.match(lineEnd) ?? [];
    /** @type {[string, string][]} */
    const lines = [];
    let end = ends[0] ?? '\n';
    let at = 0;
    for (const [sign, text] of compare(toEditorText(original).split('\n'), typed.split('\n'))) {
        if (sign !== '+') end = ends[at++] ?? end;
        // A CR followed by the LF of an empty line would merge into one line ending.
        if (sign !== '-') lines.push([text, text === '' && end === '\n' && lines.at(-1)?.[1] === '\r' ? '\r' : end]);
    }
    return (original.startsWith(byteOrderMark) ? byteOrderMark : '') + lines.map(([text, ending], i) => i < lines.length - 1 ? text + ending : text).join('');
}
