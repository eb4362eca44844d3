// The view at #/rollback/FOLDER/?to=POINT previews a rollback of a folder. The member refuses the rollback if the folder has changed since the preview.

import {asProblem, authorHeaders, Problem, send} from './api.js';
import {violationList} from './attempt.js';
import {ChangeList} from './changes.js';
import {confirmAction} from './dialog.js';
import {h} from './dom.js';
import {folderAt, folderHeading} from './folder.js';
import {abbreviate, actionButton, link, missingPermission, name, subtitle} from './parts.js';
import {hrefTo} from './places.js';
import {describePoint, isRevision, resolvedPoint} from './points.js';
import {isAllowed} from './pulse.js';
import {focusHeading, reload} from './signals.js';
import {formatCount, formatTime, gavelCommand, now, pluralise} from './words.js';

/** @import {Child, KeyChange, Place, View} from './shapes.js' */
/** @typedef {{list: ChangeList, restored: number, deleted: number, time: number, isOutdated: boolean}} Preview */
/** @typedef {{preview: Preview | Problem | null, obstacle: () => Child}} RollbackData */

const exceptionsMax = 100;

/** A preview is replaced only at the user's request, so that the rollback is the one that was reviewed. @type {WeakMap<Place, Preview>} */
const previews = new WeakMap();

/** The URL has one exception on each line, because a key name cannot contain a line break. @param {Place} place */
const exceptionsAt = ({query}) => query.get('except')?.split('\n') ?? [];

/** @param {string} folder @param {string | number} to @param {string[]} exceptions */
const hrefToRollback = (folder, to, exceptions) => hrefTo('rollback', folder, {to, except: exceptions.join('\n') || undefined});

/** @param {object} body @param {Record<string, string>} headers @param {boolean} [isDryRun] */
export const sendRollback = (body, headers, isDryRun) =>
    send('POST', 'rollback', {dry_run: isDryRun}, {...headers, 'Content-Type': 'application/json'}, JSON.stringify(body));

/** @param {Place} place */
const targetAt = (place) => ({prefix: folderAt(place), except: place.query.has('except') ? exceptionsAt(place) : undefined});

/** Returns a function that renders why the caller cannot roll the folder back, or returns null if it can. @param {string} folder @returns {Promise<() => Child>} */
export async function rollbackObstacle(folder) {
    if (!folder) return () => h('span', {class: 'quiet'}, 'To roll back or to set a tag, ', h('a', {href: hrefTo('config')}, 'open a folder'), ' and then its history.');
    const verbs = ['read', 'history', 'write'];
    const missing = verbs[(await Promise.all(verbs.map((verb) => isAllowed('config', verb, folder)))).indexOf(false)];
    return () => missing && h('span', {class: 'quiet'}, 'Cannot roll back: ', missingPermission(missing, 'this folder'));
}

/** @param {Place} place @returns {Promise<Preview>} */
async function makePreview(place) {
    const to = place.query.get('to') ?? '';
    const plan = await sendRollback({...targetAt(place), to_revision: isRevision(to) ? Number(to) : to}, {}, true);
    const changes = plan.changes.map((/** @type {KeyChange} */ {key, kind}) => ({key, kind: kind === 'put' ? 'restore' : 'delete'}));
    const list = await new ChangeList(plan.revision, plan.to_revision, changes).openFirst();
    return {list, restored: plan.restored, deleted: plan.deleted, time: now(), isOutdated: false};
}

/** @param {Place} place @param {Preview} preview */
const requestOf = (place, {list}) => ({...targetAt(place), to_revision: list.to, if_as_at: list.from});

/** @param {Place} place */
async function loadPreview(place) {
    const preview = previews.get(place);
    if (!preview) return previews.set(place, await makePreview(place)).get(place) ?? null;
    // Only the member knows which changes count: those of ephemeral keys and of exceptions do not.
    preview.isOutdated ||= await sendRollback(requestOf(place, preview), {}, true).then(() => false, (error) => !asProblem(error).isRetryable);
    return preview;
}

/** @param {{restored: number, deleted: number}} counts */
const countsText = ({restored, deleted}) => `${pluralise(restored, 'key')} restored, ${formatCount(deleted)} deleted`;

/** @param {Place} place @param {Preview} preview */
function confirmRollback(place, preview) {
    const folder = folderAt(place), except = exceptionsAt(place);
    const {list, restored, deleted} = preview;
    const point = describePoint(place.query.get('to') ?? '');
    confirmAction({
        title: `Roll back ${abbreviate(folder)} to ${point}?`,
        needsReason: true,
        effects: [restored > 0 && `The earlier value of ${pluralise(restored, 'key')} is restored.`,
            deleted > 0 && `${pluralise(deleted, 'key')} that did not exist then ${deleted === 1 ? 'is' : 'are'} deleted.`,
            'All keys change at one revision, and watchers are notified immediately.',
            'Nothing changes if the folder has changed since the preview. You can undo the rollback with another one.'],
        button: `Roll back ${pluralise(restored + deleted, 'key')}`,
        commandFor: (reason) => gavelCommand('rollback', folder, {to: list.to, 'if-as-at': list.from, except, reason: reason || 'REASON'}),
        outdated: () => preview.isOutdated ? 'The folder has changed since the preview. Close this dialog and preview the rollback again.' : '',
        async execute(reason, headers) {
            const counts = await sendRollback(requestOf(place, preview), {...headers, ...authorHeaders(reason)});
            previews.delete(place);
            return [name(abbreviate(folder)), ` was rolled back to ${point}: ${countsText(counts)}. `, h('a', {href: hrefToRollback(folder, list.from, except)}, 'Undo…')];
        },
    });
}

/** @param {Place} place */
const previewAgain = (place) => h('button', {class: 'plain', onclick() {
    previews.delete(place);
    reload();
    focusHeading();
}}, 'Preview again');

/** @param {string[]} keys */
const keyLinks = (keys) => keys.map((key, i) => [i > 0 && ', ', link('config', key)]);

/** @param {Place} place @param {Problem} problem */
function refusal(place, problem) {
    const {blockingKeys} = problem;
    const exceptions = [...exceptionsAt(place), ...blockingKeys];
    return h('div', {class: 'notice', role: 'alert'}, h('p', null, h('b', null, 'The rollback is not possible. '), problem.description), violationList(problem.violations),
        blockingKeys.length > 0 && exceptions.length <= exceptionsMax && h('p', null, 'These keys block it: ', keyLinks(blockingKeys), '. ',
            h('a', {href: hrefToRollback(folderAt(place), place.query.get('to') ?? '', exceptions)}, 'Preview without these keys')),
        h('p', null, previewAgain(place)));
}

/** @param {Place} place @param {Preview} preview */
function previewSection(place, preview) {
    const {list, restored, deleted, time, isOutdated} = preview;
    const exceptions = exceptionsAt(place);
    const total = restored + deleted;
    return [h('p', null, `Preview as of ${formatTime(time)}, from revision ${list.from} to `, resolvedPoint(place.query.get('to') ?? '', list.to), ': ',
        total ? `${pluralise(restored, 'key')} to restore, ${formatCount(deleted)} to delete.` : 'there is nothing to roll back, because the keys already have these values.'),
    exceptions.length > 0 && h('p', {class: 'notice'}, 'These keys are left as they are: ', keyLinks(exceptions), '.'),
    h('p', {class: 'acts'}, isOutdated ? h('span', {class: 'outdated', role: 'alert'}, h('b', null, 'The folder has changed since this preview. '), previewAgain(place))
        : total > 0 && actionButton('Roll back…', () => confirmRollback(place, preview))),
    list.draw(),
    total > list.changes.length && h('p', {class: 'below'}, `The preview lists only the first ${formatCount(list.changes.length)} of ${pluralise(total, 'key')}. `,
        h('a', {href: hrefTo('compare', folderAt(place), {from: list.from, to: list.to})}, 'View all differences'))];
}

/** @type {View<RollbackData>} */
export const rollbackView = {
    title: (place) => `Roll back ${folderAt(place)}`,
    watches: (place) => ({prefix: folderAt(place)}),
    async load(place) {
        const obstacle = await rollbackObstacle(folderAt(place));
        // A dry run needs a leader. Its failure is shown in the view, which keeps the links to the other views.
        return {obstacle, preview: obstacle() || !place.query.get('to') ? null : await loadPreview(place).catch(asProblem)};
    },
    draw: (place, {preview, obstacle}) => [folderHeading(folderAt(place), 'history', false), h('section', {'aria-label': 'Rollback'}, subtitle('Rollback'),
        preview instanceof Problem ? refusal(place, preview) : preview ? previewSection(place, preview) : h('p', null, obstacle() || 'Choose a point in the history.'))],
};
