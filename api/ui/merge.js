// These pure functions merge two edits of one text: JSON objects field by field, arrays entry by entry, and other texts line by line.

import {compactJson, JsonError, parseJson} from './json.js';
import {commonAffixes, compare} from './lines.js';

/** @import {JsonMember, JsonValue} from './json.js' */
/**
 * A field is a JSON value or a range of lines that at least one side has changed. Its text is undefined where it is absent.
 * `changedBy` is `both` if the sides made the same change, and `conflict` if they made different ones.
 * @typedef {{label: string, base?: string, yours?: string, theirs?: string, changedBy: 'you' | 'them' | 'both' | 'conflict'}} Field
 * @typedef {(label: string, base?: string, yours?: string, theirs?: string) => string | undefined} Resolver
 */

/** An object with duplicate names has no well-defined fields, so it is treated as one value. @param {JsonValue | undefined} value */
function membersOf(value) {
    const members = new Map(value?.members?.map((each) => [each.name, each]));
    return members.size === value?.members?.length ? members : null;
}

/**
 * The result has their layout and order, and the fields that you added come last.
 * @param {string} pointer @param {(JsonValue | undefined)[]} values These are the base, yours and theirs. @param {Resolver} resolve
 * @returns {string | undefined}
 */
function mergeValues(pointer, values, resolve) {
    const isDisputedArray = values.every((each) => each?.items) && new Set(values.map((each) => compactJson(each?.text ?? ''))).size === 3;
    if (isDisputedArray) return mergeArrays(pointer, /** @type {JsonValue[]} */ (values), resolve);
    const [base, yours, theirs] = values.map(membersOf);
    if (!base || !yours || !theirs) return resolve(pointer || 'The whole value', ...values.map((each) => each?.text));
    const gaps = [...theirs.values(), ...yours.values()].map((each) => each.gap);
    const separator = gaps.find((gap) => gap.includes(',')) ?? `,${gaps[0] ?? ''}`;
    let text = '';
    for (const name of new Set([...theirs.keys(), ...yours.keys(), ...base.keys()])) {
        const path = `${pointer}/${name.replaceAll('~', '~0').replaceAll('/', '~1')}`;
        const value = mergeValues(path, [base, yours, theirs].map((each) => each.get(name)?.value), resolve);
        if (value === undefined) continue;
        const {gap, head} = /** @type {JsonMember} */ (theirs.get(name) ?? yours.get(name));
        text += (!text ? gaps[0] : theirs.has(name) && gap.includes(',') ? gap : separator) + head + value;
    }
    return `{${text}${values[2]?.closing}`;
}

/**
 * Returns the ranges of `base` that `edited` replaces, and by how many lines each one grows.
 * @param {string[]} base @param {string[]} edited @param {number} side
 */
function hunksOf(base, edited, side) {
    /** @type {{start: number, end: number, growth: number, side: number}[]} */
    const hunks = [];
    let at = 0;
    for (const [sign] of compare(base, edited)) {
        if (sign !== ' ') {
            if (hunks.at(-1)?.end !== at) hunks.push({start: at, end: at, growth: 0, side});
            hunks[hunks.length - 1].growth += sign === '+' ? 1 : -1;
            if (sign === '-') hunks[hunks.length - 1].end++;
        }
        if (sign !== '+') at++;
    }
    return hunks;
}

/**
 * `kept` has the index in `edited` of each entry of `base` that still exists, and `added` the new entries before it.
 * The entries in `guessed` were changed next to an addition or a removal, so they may be matched with the wrong one.
 * @param {string[]} base @param {string[]} edited
 */
function matchEntries(base, edited) {
    /** @type {Map<number, number>} */
    const kept = new Map();
    /** @type {Map<number, number[]>} */
    const added = new Map();
    const guessed = new Set();
    let [at, shift] = [0, 0];
    for (const {start, end, growth} of [...hunksOf(base, edited, 0), {start: base.length, end: base.length, growth: 0}]) {
        for (; at < start; at++) kept.set(at, at + shift);
        const paired = end - start + Math.min(growth, 0);
        /** Pairs the first or the last entries of the range. @param {boolean} isFirst */
        const pairs = (isFirst) => Array.from({length: paired}, (_, i) => isFirst ? [start + i, start + i + shift] : [end - 1 - i, end - 1 - i + shift + growth]);
        const likeness = (/** @type {number[][]} */ all) => all.flatMap(([from, to]) => commonAffixes(base[from], edited[to])).reduce((a, b) => a + b, 0);
        const isFirst = likeness(pairs(true)) >= likeness(pairs(false));
        for (const [from, to] of pairs(isFirst)) {
            kept.set(from, to);
            if (growth !== 0) guessed.add(from);
        }
        if (growth > 0) added.set(isFirst ? end : start, Array.from({length: growth}, (_, i) => (isFirst ? end : start) + shift + i));
        [at, shift] = [end, shift + growth];
    }
    return {kept, added, guessed};
}

/**
 * Entries that both sides added at one place are all kept, theirs first.
 * @param {string} pointer @param {JsonValue[]} arrays These are the base, yours and theirs. @param {Resolver} resolve
 */
function mergeArrays(pointer, arrays, resolve) {
    const entries = arrays.map(({items = []}) => items.map((each) => each.value));
    const [base, yourTexts, theirTexts] = entries.map((all) => all.map((each) => compactJson(each.text)));
    const [yours, theirs] = [yourTexts, theirTexts].map((each) => matchEntries(base, each));
    /** @type {(string | undefined)[]} */
    const merged = [];
    for (let at = 0; at <= base.length; at++) {
        const onlyYours = yours.added.get(at) ?? [];
        for (const index of theirs.added.get(at) ?? []) {
            const same = onlyYours.findIndex((each) => yourTexts[each] === theirTexts[index]), {text} = entries[2][index];
            if (same >= 0) onlyYours.splice(same, 1);
            merged.push(resolve(`${pointer}/${index} (new)`, undefined, same >= 0 ? text : undefined, text));
        }
        for (const index of onlyYours) merged.push(resolve(`${pointer}/${index} (new)`, undefined, entries[1][index].text, undefined));
        const values = [at, yours.kept.get(at), theirs.kept.get(at)].map((index, side) => entries[side][index ?? -1]);
        const isGuess = yours.guessed.has(at) || theirs.guessed.has(at);
        merged.push(isGuess ? resolve(`${pointer}/${at}`, ...values.map((each) => each?.text)) : mergeValues(`${pointer}/${at}`, values, resolve));
    }
    const gaps = [arrays[2], arrays[1]].flatMap(({items = []}) => items.map((each) => each.gap));
    const separator = gaps.find((gap) => gap.includes(',')) ?? `,${gaps[0]}`;
    return `[${gaps[0]}${merged.filter((each) => each !== undefined).join(separator)}${arrays[2].closing}`;
}

/** Changes that overlap or touch form one field, because their order would be a guess. @param {string[]} texts @param {Resolver} resolve */
function mergeLines(texts, resolve) {
    const [base, ...sides] = texts.map((each) => each.split('\n'));
    const hunks = sides.flatMap((lines, side) => hunksOf(base, lines, side)).sort((a, b) => a.start - b.start);
    const joined = (/** @type {string[]} */ lines) => lines.length ? lines.join('\n') : undefined;
    /** @type {(string | undefined)[]} */
    const pieces = [];
    const shifts = [0, 0];
    let end = 0;
    for (let i = 0; i < hunks.length;) {
        const {start} = hunks[i];
        pieces.push(joined(base.slice(end, start)));
        const starts = shifts.map((shift) => start + shift);
        for (end = start; hunks[i]?.start <= end; i++) {
            end = Math.max(end, hunks[i].end);
            shifts[hunks[i].side] += hunks[i].growth;
        }
        const label = end === start ? start ? `After line ${start}` : 'Before line 1' : end === start + 1 ? `Line ${end}` : `Lines ${start + 1} to ${end}`;
        pieces.push(resolve(label, joined(base.slice(start, end)), ...sides.map((lines, side) => joined(lines.slice(starts[side], end + shifts[side])))));
    }
    return [...pieces, joined(base.slice(end))].filter((each) => each !== undefined).join('\n');
}

/**
 * Applies your changes to their text. In a conflict their change stays, unless `prefersYours` returns true for the field's label.
 * @param {string} base @param {string} yours @param {string} theirs @param {(label: string) => boolean} [prefersYours]
 * @returns {{text: string, fields: Field[]}}
 */
export function merge(base, yours, theirs, prefersYours = () => false) {
    const values = [base, yours, theirs].map(parseJson).flatMap((each) => each instanceof JsonError ? [] : [each]);
    const isJson = values.length === 3;
    /** @type {Field[]} */
    const fields = [];
    /** @type {Resolver} */
    const resolve = (label, ...texts) => {
        const [was, your, their] = texts.map((each) => each && isJson ? compactJson(each) : each);
        if (your === was && their === was) return texts[2];
        const changedBy = your === was ? 'them' : their === was ? 'you' : your === their ? 'both' : 'conflict';
        fields.push({label, base: was, yours: your, theirs: their, changedBy});
        return changedBy === 'you' || (changedBy === 'conflict' && prefersYours(label)) ? texts[1] : texts[2];
    };
    if (!isJson) return {text: mergeLines([base, yours, theirs], resolve), fields};
    const start = theirs.indexOf(values[2].text);
    return {text: theirs.slice(0, start) + mergeValues('', values, resolve) + theirs.slice(start + values[2].text.length), fields};
}
