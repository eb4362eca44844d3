// The view at #/jobs lists the locks whose runs are recorded, because those locks are free most of the time.

import {getIfAllowed} from './api.js';
import {h} from './dom.js';
import {isInTrouble, jobStatus, runResult} from './job.js';
import {filter, link, missingPermission, name, pageLinks, partialNotice, searchLink, subtitle, title} from './parts.js';
import {hrefTo} from './places.js';
import {sortableList} from './sorting.js';
import {stableList} from './steady.js';
import {formatCount, formatPeriod, formatTime, parseDuration, pluralise} from './words.js';

/** @import {Child, JobList, ListedJob, Place, View} from './shapes.js' */
/** @import {Column} from './sorting.js' */

const pageSize = 200;

/** @type {Column<ListedJob>[]} */
export const jobColumns = [['Job', '', (each) => each.name], ['Status', 'state', (each) => `${Number(!each.overdue)}${Number(!each.failures)}`],
    ['Period', 'number wide', (each) => parseDuration(each.every ?? '') || undefined],
    ['Last run', 'number date', (each) => each.last_run?.token], ['Result', 'wide by', (each) => each.last_run?.state]];

/** @param {ListedJob} job */
export const jobCells = (job) => [h('td', null, link('locks', job.name)), h('td', null, jobStatus(job)),
    h('td', {class: 'number wide'}, job.every && formatPeriod(job.every)),
    h('td', {class: 'number date'}, job.last_run && formatTime(job.last_run.started_at)), h('td', {class: 'wide line'}, job.last_run && runResult(job.last_run))];

/**
 * Reads every page, which is bounded by the cluster's limit on jobs. Returns null if the caller may read no lock.
 * @param {string} [prefix] @returns {Promise<JobList | null>}
 */
export async function readAllJobs(prefix) {
    /** @type {ListedJob[]} */
    const items = [];
    for (let cursor; ;) {
        /** @type {JobList | null} */
        const page = await getIfAllowed('runs', {prefix, cursor, limit: 1000});
        if (!page) return null;
        items.push(...page.items);
        if (!page.next_cursor) return {items, isPartial: page.isPartial};
        cursor = page.next_cursor;
    }
}

/** Returns the overview's section, or nothing if there are no jobs. @param {JobList | null} list */
export function jobsSummary(list) {
    if (!list?.items.length) return null;
    const troubled = list.items.filter(isInTrouble);
    const {rows, button} = stableList('troubled jobs', troubled, (each) => each.name, {limit: 5});
    return h('section', {'aria-label': 'Jobs'}, subtitle('Overdue and failing jobs', button), list.isPartial && partialNotice('may read only some jobs'),
        rows.length > 0 && h('table', null, h('tbody', null, rows.map(({key, item, isLive}) => h('tr', {'data-key': key, class: !isLive && 'gone'},
            h('td', null, link('locks', key)), h('td', {class: 'state'}, isLive && jobStatus(item)))))),
        h('p', {class: 'below line'}, h('a', {href: hrefTo('jobs')}, 'All jobs'), ' · ',
            troubled.length > 0 ? h('a', {href: hrefTo('jobs', '', {trouble: 'true'})}, `${formatCount(troubled.length)} overdue or failing`) : 'None is overdue or failing.'));
}

/** @param {Place} place */
const filterOf = ({query}) => ({prefix: query.get('prefix') || undefined, trouble: query.get('trouble') ?? undefined});

/** @param {Place} place @param {Child} [button] @param {Child} [words] */
const prefixField = (place, button, words) =>
    filter(filterOf(place).prefix ?? '', (typed) => hrefTo('jobs', '', {...filterOf(place), prefix: typed || undefined}), button, words);

/** @type {View<{list: JobList | null}>} */
export const jobsView = {
    title: () => 'Jobs',
    watches: () => ({}),
    isPolled: () => true,
    load: async (place) => ({list: await readAllJobs(filterOf(place).prefix)}),
    filter: prefixField,
    draw(place, {list}) {
        const {prefix, trouble} = filterOf(place);
        const heading = title(trouble ? 'Overdue and failing jobs' : 'Jobs');
        if (!list) return [heading, prefixField(place), h('p', {class: 'lead'}, missingPermission('read', prefix ? 'any lock with this prefix' : 'any lock'))];
        const troubled = list.items.filter(isInTrouble), selected = trouble ? troubled : list.items;
        const after = place.query.get('after');
        const start = selected.findLastIndex((each) => after !== null && each.name <= after) + 1;
        const jobs = selected.slice(start, start + pageSize), isTruncated = start + pageSize < selected.length;
        const {rows, button, table} = sortableList('jobs', jobColumns, jobs, (each) => each.name, {isTruncated, growsFreely: true, isPage: jobs.length < selected.length});
        const all = pluralise(list.items.length, 'job'), some = `${formatCount(troubled.length)} overdue or failing`;
        const none = list.items.length > 0 ? after === null ? 'No job is overdue or failing.' : 'No more jobs.'
            : prefix ? ['No jobs begin with ', name(prefix), '.', searchLink(prefix)]
                : ['No runs are recorded. A lock becomes a job when a client acquires it with ', h('code', null, 'gavel lock --once'), ' or ', h('code', null, '--every'), '.'];
        return [
            heading,
            prefixField(place, button, trouble ? [h('a', {href: hrefTo('jobs', '', {prefix})}, all), `, ${some}`]
                : [all, troubled.length > 0 && [', ', h('a', {href: hrefTo('jobs', '', {prefix, trouble: 'true'})}, some)]]),
            list.isPartial && partialNotice('may read only some jobs'),
            rows.length === 0 ? h('p', null, none)
                : table(rows.map(({key, item, isLive, isDeleted}) => h('tr', {'data-key': key, class: isDeleted && 'gone'}, isLive ? jobCells(item)
                    : [h('td', null, link('locks', key)), h('td', {colspan: 2}, !isDeleted ? 'on the next page' : trouble ? 'no longer listed' : 'forgotten')]))),
            pageLinks(isTruncated && hrefTo('jobs', '', {prefix, trouble, after: jobs.at(-1)?.name}), after !== null && hrefTo('jobs', '', {prefix, trouble})),
        ];
    },
};
