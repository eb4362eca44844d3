// This module shows what other clients changed during an edit, and merges the draft into their version.

import {h} from './dom.js';
import {toEditorText} from './lines.js';
import {merge} from './merge.js';
import {authorLabel, name, radio} from './parts.js';
import {redraw} from './signals.js';

/** @import {Field} from './merge.js' */
/** @import {Child, Note} from './shapes.js' */
/** @typedef {Note & {kind: string, version: number, expired?: boolean}} Write */

/** @param {Write[]} writes */
export const writesList = (writes) => writes.map((each) => each.expired ? h('p', null, 'The key expired while you were editing.') : h('p', null,
    each.author || each.identity ? authorLabel(each) : 'Another client', each.kind === 'delete' ? ' deleted the key' : ` saved version ${each.version}`,
    ' while you were editing', each.reason ? [': ', h('b', null, h('bdi', null, each.reason))] : ', and gave no reason.'));

/** A choice applies only to the texts for which it was made. @param {Field} field */
const choiceKey = ({label, yours, theirs}) => JSON.stringify([label, yours, theirs]);

/** @param {Field} field @param {Map<string, boolean>} choices */
function fieldRow(field, choices) {
    const {label, base, yours, theirs, changedBy} = field;
    const key = choiceKey(field);
    /** @param {Child} heading @param {string | undefined} text @param {string} kind */
    const cell = (heading, text, kind) => h('div', null, h('div', {class: 'quiet'}, heading),
        h('pre', {class: kind}, text ? text : h('i', null, text === undefined ? 'absent' : 'empty')));
    /** @param {string} text @param {boolean} isYours */
    const choice = (text, isYours) => radio(`field ${label}`, text, choices.get(key) === isYours, () => {
        choices.set(key, isYours);
        redraw();
    });
    const summary = {you: 'changed by you', them: 'changed by them', both: 'same change by both', conflict: choices.has(key) ? 'conflict resolved' : 'conflict: choose one'}[changedBy];
    const isConflict = changedBy === 'conflict';
    return h('div', {class: 'field', role: 'group', 'aria-label': label, 'data-key': key},
        h('p', null, h('b', {class: 'name'}, label), ' ', h('span', {class: isConflict && !choices.has(key) ? 'error' : 'quiet'}, summary)),
        cell('Before', base, ''),
        cell(isConflict ? choice('Theirs', false) : 'Theirs', theirs, changedBy === 'you' ? '' : 'becomes'),
        cell(isConflict ? choice('Yours', true) : 'Yours', yours, changedBy === 'them' ? '' : 'becomes'));
}

/**
 * `yours` is null while the draft is invalid. `choices` receives the user's decisions, and `onMerge` the merged text.
 * @param {{base: string, yours: string | null, theirs: string, version: number}} texts
 * @param {Map<string, boolean>} choices @param {(text: string) => void} onMerge
 */
export function mergeForm({base, yours, theirs, version}, choices, onMerge) {
    const texts = /** @type {const} */ ([toEditorText(base), yours ?? toEditorText(base), toEditorText(theirs)]);
    const {fields} = merge(...texts);
    const isUndecided = fields.some((each) => each.changedBy === 'conflict' && !choices.has(choiceKey(each)));
    const onclick = () => onMerge(merge(...texts, (label) => fields.some((each) => each.label === label && choices.get(choiceKey(each)))).text);
    return [h('div', null, fields.map((each) => fieldRow(each, choices))),
        h('p', {class: 'acts'}, h('button', {type: 'button', class: 'main', disabled: yours === null || isUndecided, onclick}, `Merge with version ${version}`)),
        h('p', {class: 'quiet'}, yours === null ? 'Your changes are compared as soon as your draft is valid JSON.'
            : isUndecided ? 'Your draft is kept. Resolve each conflict to merge it.' : 'Your draft is kept. You can review the merged value before it is saved.')];
}

/**
 * This notice stays from a merge until the save, because later edits may also undo the other clients' changes.
 * @param {{origin: string, writes: Write[]}} merged `origin` is the text from which the edit started. @param {string} yours @param {string} theirs
 */
export function mergedNotice({origin, writes}, yours, theirs) {
    const undone = merge(toEditorText(origin), yours, toEditorText(theirs)).fields.filter((each) => each.changedBy === 'them' || each.changedBy === 'conflict');
    return h('div', {class: 'notice merged'}, writesList(writes), undone.length === 0 ? h('p', null, 'Your draft keeps their changes.')
        : h('p', {class: 'error'}, 'Saving replaces their version of: ', undone.map((each, i) => [i > 0 && ', ', name(each.label)])));
}
