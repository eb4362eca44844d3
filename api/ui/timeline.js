// The view at #/history/FOLDER/ shows the changes and the tags of a folder, newest first.

import {getIfAllowed, orProblem, Problem} from './api.js';
import {h} from './dom.js';
import {folderAt, folderHeading, subfolderLink} from './folder.js';
import {abbreviate, actionButton, authorAndReason, command, missingPermission, name, partialNotice, subtitle} from './parts.js';
import {hrefTo} from './places.js';
import {compareForm} from './points.js';
import {isAllowed, writeBlocker} from './pulse.js';
import {rollbackObstacle} from './rollback.js';
import {stableList} from './steady.js';
import {confirmRemoveTag, confirmSetTag} from './tags.js';
import {formatCount, formatSize, formatTime, pluralise} from './words.js';

/** @import {Child, Log, LogEntry, Place, Tag, View} from './shapes.js' */
/**
 * `log` is null if the caller may not read it. `tagsProblem` says why there is no list of tags.
 * @typedef {{folder: string, log: Log | Problem | null, tags: Tag[], tagsProblem: Problem | null, mayReadHistory: boolean, mayTag: boolean, obstacle: () => Child}} Timeline
 * @typedef {{key: string, revision: number, tag?: Tag, entry?: LogEntry}} Row A row with neither a tag nor an entry marks where the history becomes incomplete.
 */

const pageSize = 25;
const keysNamed = 3;

/** @param {unknown} result */
const needsLevel = (result) => result instanceof Problem && result.code === 'needs-level';

/** @param {Child[]} actions */
const actionList = (...actions) => h('p', {class: 'links'}, actions);

/** @param {string} text @param {() => unknown} onclick */
const plainAction = (text, onclick) => h('button', {class: 'plain', disabled: Boolean(writeBlocker()), onclick}, text);

/** @param {Timeline} data @param {string | number} point */
const pointLinks = ({folder, obstacle}, point) => [h('a', {href: hrefTo('compare', folder, {from: point})}, 'Compare with now'),
    !obstacle() && h('a', {href: hrefTo('rollback', folder, {to: point})}, 'Roll back to here…')];

/** A tag of a subfolder covers only a part of the folder. @param {Timeline} data */
const coveringTags = ({folder, tags}) => tags.filter((each) => folder.startsWith(each.prefix));

/** A name means the tag with the longest prefix, so a hidden tag is given by its revision. @param {Timeline} data @param {Tag} tag */
const pointOf = (data, tag) => coveringTags(data).some((each) => each.name === tag.name && each.prefix.length > tag.prefix.length) ? tag.revision : tag.name;

/** @param {Timeline} data @param {Tag} tag */
const tagLabel = ({folder}, tag) => [h('b', {class: 'tag name'}, tag.name),
    tag.prefix !== folder && [' of ', h('a', {class: 'name', href: hrefTo('history', tag.prefix)}, abbreviate(tag.prefix))]];

/** @param {Timeline} data @param {LogEntry} entry */
function entryCells(data, entry) {
    const {revision, time, puts, deletes, changes, expired} = entry;
    const counts = [puts > 0 && `${pluralise(puts, 'key')} written`, deletes > 0 && `${puts > 0 ? formatCount(deletes) : pluralise(deletes, 'key')} ${expired ? 'expired' : 'deleted'}`];
    const others = puts + deletes - keysNamed;
    return [h('p', {class: 'when'}, h('time', null, formatTime(time)), h('span', {class: 'revision'}, revision)), h('div', null,
        h('p', null, h('a', {href: hrefTo('compare', data.folder, {from: revision - 1, to: revision})}, counts.filter(Boolean).join(', ')), (entry.author || entry.identity || entry.reason) && ' · ', authorAndReason(entry)),
        h('p', {class: 'quiet'}, changes.slice(0, keysNamed).map(({key}, i) => [i > 0 && ', ', name(abbreviate(key.slice(data.folder.length)))]), others > 0 && ` and ${formatCount(others)} more`),
        actionList(pointLinks(data, revision), data.mayTag && plainAction('Tag…', () => confirmSetTag(data.folder, revision))))];
}

/** @param {Timeline} data @param {Row} row */
function timelineRow(data, {key, revision, tag, entry}) {
    if (entry) return h('li', {'data-key': key}, entryCells(data, entry));
    if (!tag) return h('li', {'data-key': key, class: 'gap'}, h('p', null, h('b', null, 'Incomplete history.'), ` Changes up to revision ${revision} may be missing.`));
    return h('li', {'data-key': key}, h('p', {class: 'when'}, 'Tag', h('span', {class: 'revision'}, revision)),
        h('div', null, h('p', null, tagLabel(data, tag), ' ', authorAndReason(tag)), actionList(pointLinks(data, pointOf(data, tag)))));
}

/** Returns the rows of one page. A tag comes before the change whose result it names. @param {Timeline} data @param {Log} log @param {number} newest @returns {Row[]} */
function rowsOf(data, log, newest) {
    const oldest = log.next_cursor ? log.revisions.at(-1)?.revision ?? Infinity : 0;
    const markers = [...log.complete ? [] : [{key: 'gap', revision: log.complete_from}],
        ...coveringTags(data).map((tag) => ({key: `tag ${tag.name} ${tag.revision} ${tag.prefix}`, revision: tag.revision, tag}))];
    return [...markers.filter(({revision}) => revision >= oldest && revision <= newest), ...log.revisions.map((entry) => ({key: String(entry.revision), revision: entry.revision, entry}))]
        .sort((a, b) => b.revision - a.revision);
}

/** @param {Place} place @param {Timeline} data */
function changesSection({query}, data) {
    const {folder, log, mayReadHistory} = data;
    if (!log) return [subtitle('Changes'), h('p', {class: 'notice'}, 'The changes cannot be shown: ', missingPermission('read', 'all of these keys'), ' ', subfolderLink(folder))];
    const newestLink = query.has('until') && h('a', {href: hrefTo('history', folder)}, 'Newest changes');
    if (needsLevel(log)) return [subtitle('Changes'), h('div', {class: 'notice'},
        h('p', null, 'The timeline and tags need format level 9. Each key still shows its own versions. Upgrade all members, then run:'), command(['gavel', 'upgrade']))];
    if (log instanceof Problem) return [subtitle('Changes'), h('p', {class: 'notice'}, `The changes cannot be shown. ${log.description} `, newestLink)];
    const {rows, button} = stableList('timeline', rowsOf(data, log, Number(query.get('until')) || Infinity), (each) => each.key, {keepsRows: true, growsFreely: true});
    // The next page follows the last row that is shown, which a new change may have pushed off the loaded page.
    const last = rows.findLast(({item}) => item.entry)?.item.revision;
    return [subtitle('Changes', button),
        !mayReadHistory ? partialNotice('has no history permission here, and sees only the changes since it was given read permission') : log.isPartial && partialNotice('may read only some changes'),
        !log.complete && h('p', {class: 'notice bound'}, h('b', null, 'Incomplete history.'), ` All changes after revision ${log.complete_from} are listed. Earlier ones may be missing.`),
        log.revisions.length === 0 && h('p', {class: 'below'}, 'No changes are recorded.'),
        h('ol', {class: 'timeline'}, rows.map(({item}) => timelineRow(data, item))),
        actionList(newestLink, log.next_cursor && last && h('a', {href: hrefTo('history', folder, {until: last - 1})}, 'Older changes'))];
}

/** @param {Timeline} data */
function tagsSection(data) {
    const {folder, tags, tagsProblem, mayTag} = data;
    const {rows, button} = stableList('tags', tags, (each) => `${each.name} ${each.prefix}`, {growsFreely: true});
    return [subtitle('Tags', button),
        rows.length === 0 && h('p', {class: 'quiet'}, tagsProblem?.description ?? 'No tags. A tag names a state of a folder, and keeps its values for a rollback.'),
        h('ul', {class: 'tags'}, rows.map(({key, item: tag, isLive}) => h('li', {'data-key': key, class: !isLive && 'gone'},
            h('p', null, tagLabel(data, tag)),
            h('p', {class: 'quiet'}, `${pluralise(tag.keys, 'key')}, ${formatSize(tag.bytes)}, set ${formatTime(tag.time)}`),
            isLive && folder.startsWith(tag.prefix) && actionList(pointLinks(data, pointOf(data, tag)), mayTag && tag.prefix === folder && plainAction('Remove…', () => confirmRemoveTag(tag))))))];
}

/** @param {Timeline} data @returns {[string, string][]} */
const suggestionsOf = (data) => [
    ...coveringTags(data).map((tag) => /** @type {[string, string]} */ ([String(pointOf(data, tag)), `Tag at revision ${tag.revision}`])),
    ...(data.log instanceof Problem ? [] : data.log?.revisions ?? []).map((each) => /** @type {[string, string]} */ ([String(each.revision), `${formatTime(each.time)} ${each.reason ?? ''}`]))];

/** @type {View<Timeline>} */
export const timelineView = {
    title: (place) => `History of ${folderAt(place) || 'all keys'}`,
    watches: (place) => ({prefix: folderAt(place)}),
    async load(place) {
        const folder = folderAt(place);
        const [log, tagList, mayReadHistory, mayWrite, obstacle] = await Promise.all([
            getIfAllowed('log', {prefix: folder, until: place.query.get('until') ?? undefined, limit: pageSize}).catch(orProblem),
            getIfAllowed('tags', {prefix: folder}).catch(orProblem), isAllowed('config', 'history', folder), isAllowed('config', 'write', folder), rollbackObstacle(folder)]);
        const tagsProblem = tagList instanceof Problem ? tagList : tagList ? null : new Problem({detail: 'you may not read the tags of this folder'});
        return {folder, log, tags: tagList?.tags ?? [], tagsProblem, mayReadHistory, mayTag: Boolean(folder) && mayWrite && !tagsProblem && !needsLevel(log), obstacle};
    },
    draw: (place, data) => [
        folderHeading(data.folder, 'history', true, data.mayTag && actionButton('Set a tag…', () => confirmSetTag(data.folder))),
        compareForm(data.folder, place.query, suggestionsOf(data)), data.obstacle() && h('p', {class: 'below'}, data.obstacle()),
        h('div', {class: 'beside'}, h('div', null, changesSection(place, data)), h('aside', null, !needsLevel(data.log) && tagsSection(data)))],
};
