// The editor shows the text, then the diff, and only then the save button, so users review what they write.

import {signedIn} from './api.js';
import {Attempt, ignoreDoubleClick, violationList} from './attempt.js';
import {mergedNotice, mergeForm, writesList} from './conflict.js';
import {diffView} from './difference.js';
import {confirmDiscard} from './discard.js';
import {byId, h} from './dom.js';
import {fromEditorText, toEditorText} from './lines.js';
import {abbreviate, equivalentCommand, name, radio, reasonInputs} from './parts.js';
import {hrefTo} from './places.js';
import {writeBlocker} from './pulse.js';
import {clearOutcome, focusHeading, redraw, reportOutcome} from './signals.js';
import {isEditableText, putValue} from './value.js';
import {syntaxErrorIn, valueInput} from './value_input.js';
import {formatPeriod, gavelCommand} from './words.js';

/** @import {Problem} from './api.js' */
/** @import {Write} from './conflict.js' */
/** @import {Version} from './shapes.js' */
/** @import {TextValue, Value} from './value.js' */
/**
 * `base` is the version that the draft replaces, or null for a new key. `reviewed` is the text to save once its diff is shown,
 * and null during editing. `choices` holds the decisions on a conflict, and `merged` describes the writes that were merged in.
 * `original` provides the line endings and the byte-order mark. `violations` are the schema errors of the last save.
 * `ttl` is that of the newest version that the draft has seen. It is saved with the value unless `dropsTtl` is set.
 * @typedef {{owner: string, ttl: string, dropsTtl: boolean, original: string, violations: Problem['violations'],
 *     key: string, type: string, base: TextValue | null, typed: string, reviewed: string | null, reason: string, attempt: Attempt,
 *     choices: Map<string, boolean>, merged: {origin: string, writes: Write[]} | null}} Draft
 */

const newKeyTypes = [['JSON', 'application/json'], ['Text', 'text/plain; charset=utf-8']];
const inlineValueMax = 200;

/** Drafts survive navigation, and the expiry of a token. @type {Set<Draft>} */
const drafts = new Set();

/** A draft that was begun before a sign-in stays available after it. @param {string} key */
const draftOf = (key) => [...drafts].find((each) => each.key === key && (!each.owner || each.owner === signedIn.get()));

/** @param {Draft} draft */
const baseText = (draft) => draft.base?.text ?? '';

/** @param {Draft} draft */
const ttlToSave = (draft) => draft.dropsTtl ? '' : draft.ttl;

/** @param {Draft} draft */
const isUnsaved = (draft) => draft.typed !== toEditorText(baseText(draft));

export const countUnsavedDrafts = () => [...drafts].filter(isUnsaved).length;
export const discardAllDrafts = () => drafts.clear();

addEventListener('beforeunload', (event) => {
    if (countUnsavedDrafts() > 0) event.preventDefault();
});

/** @param {string} id */
function drawAndFocus(id) {
    redraw();
    byId(id)?.focus();
}

/** An unsaved draft of the key is resumed. @param {string} key @param {TextValue | null} base */
export function beginDraft(key, base) {
    const original = base?.text ?? '';
    drafts.add(draftOf(key) ?? {owner: signedIn.get(), key, type: base?.type ?? newKeyTypes[0][1], base, original, typed: toEditorText(original), violations: [],
        ttl: base?.ttl ?? '', dropsTtl: false, reviewed: null, reason: '', attempt: new Attempt(), choices: new Map(), merged: null});
    clearOutcome();
    drawAndFocus('text');
}

/** @param {Draft} draft */
function review(draft) {
    Object.assign(draft, {reviewed: fromEditorText(draft.original, draft.typed), attempt: new Attempt()});
    drawAndFocus('what-changes');
}

/** @param {Draft} draft */
function edit(draft) {
    Object.assign(draft, {reviewed: null, attempt: new Attempt()});
    drawAndFocus('text');
}

/** @param {Draft} draft @param {MouseEvent} click */
function discard(draft, click) {
    const remove = () => {
        drafts.delete(draft);
        redraw();
        focusHeading();
    };
    if (click.detail > 1) return;  // The first click was on the button that was here before.
    if (isUnsaved(draft)) confirmDiscard(`Discard your changes to ${abbreviate(draft.key)}?`, 'Discard changes', remove);
    else remove();
}

/** @param {Draft} draft @param {string} text */
async function put(draft, text) {
    const {key, type, base, attempt} = draft;
    if (attempt.isBusy) return;
    const running = attempt.run((headers) => putValue({key, type, ttl: ttlToSave(draft), bytes: new TextEncoder().encode(text)}, base, draft.reason, headers));
    redraw();
    const version = await running;
    if (version === null) {
        draft.violations = attempt.problem?.violations ?? [];
        redraw();
        const form = [...document.forms].find((each) => each.dataset.key === `looking ${key}`);
        if (form) return void form.querySelector('[role=alert]')?.scrollIntoView({block: 'nearest'});
        return void reportOutcome([name(abbreviate(key)), attempt.mayBeWritten ? ': no response was received, so it may have been saved. ' : ' was not saved. ', h('a', {href: hrefTo('config', key)}, 'Return to your draft')]);
    }
    drafts.delete(draft);
    reportOutcome([name(abbreviate(key)), base ? [` was saved as version ${version}. `, h('a', {href: hrefTo('config', key, {at: base.revision})}, `View version ${base.version}`)] : ' was created.']);
}

/** Returns the writes since the draft's base, oldest first. @param {Draft} draft @param {Value | null} current @param {Version[]} versions @returns {Write[]} */
function writesSince({base}, current, versions) {
    const first = base ? base.revision + 1 : current?.createRevision ?? Infinity;
    const writes = versions.filter((each) => each.revision >= first).reverse();
    // The caller may not be able to read the history, or it may be on another page.
    return current && !writes.some((each) => each.revision === current.revision) ? [...writes, {...current, kind: 'put'}] : writes;
}

/** @param {Draft} draft @param {Value | null} current @param {Version[]} versions */
function conflictNotice(draft, current, versions) {
    const writes = writesSince(draft, current, versions);
    const notice = (/** @type {import('./shapes.js').Child} */ rest) => h('div', {class: 'notice conflict'}, h('div', {role: 'alert'}, writesList(writes)), rest);
    if (!current) {
        const onclick = () => review(Object.assign(draft, {base: null, merged: null}));
        return notice([h('p', null, 'The key no longer exists. Your draft is kept.'),
            h('p', {class: 'acts'}, h('button', {type: 'button', class: 'main', disabled: Boolean(syntaxErrorIn(draft)), onclick}, 'Review as a new key'))]);
    }
    if (!isEditableText(current) || current.session) return notice(h('p', null, 'Your draft is kept, but that version cannot be edited in the web UI.'));
    const onMerge = (/** @type {string} */ typed) => {
        const merged = {origin: draft.merged?.origin ?? baseText(draft), writes: [...draft.merged?.writes ?? [], ...writes]};
        review(Object.assign(draft, {base: current, original: current.text, type: current.type, ttl: current.ttl, typed, merged, choices: new Map()}));
    };
    return notice([current.type !== draft.type && h('p', null, 'The content type is now ', name(current.type), '.'),
        current.ttl !== draft.ttl && h('p', null, current.ttl ? `The TTL is now ${formatPeriod(current.ttl)}.` : 'The key no longer has a TTL.'),
        mergeForm({base: baseText(draft), yours: syntaxErrorIn(draft) ? null : draft.typed, theirs: current.text, version: current.version}, draft.choices, onMerge)]);
}

/** @param {Draft} draft */
const typeChoice = (draft) => h('p', {class: 'choices', role: 'radiogroup', 'aria-label': 'Content type'}, newKeyTypes.map(([text, type]) => radio('type', text, draft.type === type, () => {
    draft.type = type;
    redraw();
})));

/** A put without a TTL makes the key permanent, so that must be the user's choice. @param {Draft} draft */
function ttlChoice(draft) {
    /** @param {string} text @param {boolean} dropsTtl */
    const choice = (text, dropsTtl) => radio('ttl', text, draft.dropsTtl === dropsTtl, () => {
        draft.dropsTtl = dropsTtl;
        redraw();
    }, draft.attempt.isLocked);
    return draft.ttl && h('p', {class: 'choices ttl', role: 'radiogroup', 'aria-label': 'TTL'},
        choice(`Expire ${formatPeriod(draft.ttl)} after this save`, false), choice('Remove the TTL', true));
}

/** @param {Draft} draft */
function editForm(draft) {
    const {key, base} = draft;
    return h('div', {'data-key': `writing ${key}`}, !base && typeChoice(draft),
        valueInput(draft, base ? `New value (version ${base.version + 1})` : 'Value of the new key', baseText(draft).split('\n').length),
        h('p', {class: 'acts'}, h('button', {onclick: (click) => discard(draft, click)}, 'Discard'),
            h('button', {class: 'main', disabled: Boolean(syntaxErrorIn(draft)), onclick: () => review(draft)}, 'Review changes')),
        draft.violations.length > 0 && h('div', {class: 'error'}, h('p', null, 'The schema rejected the last save:'), violationList(draft.violations)));
}

/** @param {Draft} draft @param {string} text */
function putCommand(draft, text) {
    const {key, type, base, reason} = draft;
    // The value `-` would select standard input.
    const isInline = text.length <= inlineValueMax && !text.includes('\n') && text !== '-';
    return gavelCommand('put', isInline ? [key, text] : key, {file: isInline ? '' : 'FILE', 'content-type': type, ttl: ttlToSave(draft), 'if-revision': base?.revision ?? '', 'if-absent': !base, reason});
}

/** Returns why the text does not fit its content type, or an empty string. @param {Draft} draft */
function typeMismatch(draft) {
    if (syntaxErrorIn(draft)) return 'The merged value is not valid JSON. Continue editing to fix it.';
    const charset = /;\s*charset="?([^";\s]+)/i.exec(draft.type)?.[1];
    const isMislabelled = charset && !/^utf-?8$/i.test(charset) && /\P{ASCII}/u.test(draft.typed);
    return isMislabelled ? `The key has the charset ${charset}, but the web UI writes UTF-8. Use only ASCII, or the command line.` : '';
}

/** @param {Draft} draft @param {string} text @param {boolean} isOutdated */
function reviewForm(draft, text, isOutdated) {
    const {key, base, attempt} = draft;
    const onsubmit = (/** @type {Event} */ event) => {
        event.preventDefault();
        put(draft, text);
    };
    const blocker = attempt.isBusy ? '' : writeBlocker() || typeMismatch(draft);
    return h('form', {'data-key': `looking ${key}`, onsubmit},
        h('h2', {id: 'what-changes', tabindex: -1}, base ? `Changes from version ${base.version}` : 'Value of the new key'), diffView(base?.text ?? null, text),
        ttlChoice(draft), reasonInputs(draft, false, attempt.isLocked),
        h('p', {class: 'quiet'}, 'Watchers are notified immediately. ',
            base ? `The value is saved only if no other client has changed the key.${draft.ttl ? '' : ' You can roll it back later.'}` : 'The key is created only if it still does not exist.'),
        equivalentCommand(putCommand(draft, text)),
        h('p', {class: 'acts'}, h('button', {type: 'button', disabled: attempt.isBusy, onclick: () => edit(draft)}, 'Continue editing'),
            h('button', {class: 'main', disabled: (text === base?.text && !draft.ttl) || isOutdated || Boolean(blocker), 'aria-busy': attempt.isBusy && 'true', onclick: ignoreDoubleClick},
                base ? `Save version ${base.version + 1}` : 'Create key')),
        h('div', {class: 'error', role: 'alert'}, attempt.explanation(), blocker && h('p', null, blocker), isOutdated && h('p', null, 'The key has changed. See the notice above.')));
}

/** Returns null if the key has no draft. @param {string} key @param {Value | null} current @param {Version[]} versions These are sorted newest first. */
export function editor(key, current, versions) {
    const draft = draftOf(key);
    if (!draft) return null;
    draft.owner = signedIn.get();
    // The newer version may be the user's own write, whose response has not arrived.
    const isOutdated = current?.revision !== draft.base?.revision && !draft.attempt.isLocked;
    const conflict = isOutdated && conflictNotice(draft, current, versions);
    // During editing the notice comes last, so that the text area does not move.
    return h('div', {'data-key': 'editor'}, draft.reviewed === null ? [editForm(draft), conflict]
        : [conflict, draft.merged && mergedNotice(draft.merged, draft.typed, baseText(draft)), reviewForm(draft, draft.reviewed, isOutdated)]);
}
