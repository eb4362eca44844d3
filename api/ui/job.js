// A lock's view shows its job with this module: the period, the recent runs, and the dialog that forgets it.

import {pathOf, send} from './api.js';
import {confirmAction} from './dialog.js';
import {h} from './dom.js';
import {actionButton, definitionList, missingPermission, name, pageLinks, subtitle, table} from './parts.js';
import {hrefTo} from './places.js';
import {stableList} from './steady.js';
import {formatAge, formatDuration, formatPeriod, formatTime, gavelCommand, pluralise} from './words.js';

/** @import {Job, JobHead, Run} from './shapes.js' */

/** @param {JobHead} job */
export const isInTrouble = (job) => job.overdue || job.failures > 0;

/** @param {JobHead} job */
export const jobStatus = (job) => !isInTrouble(job) ? 'OK'
    : h('b', {class: 'trouble'}, [job.overdue && 'overdue', job.failures > 0 && 'failing'].filter(Boolean).join(', '));

/** @param {Run} run */
export const runResult = ({state, exit_code: code}) => state === 'running' || state === 'succeeded' ? state
    : h('b', {class: 'trouble'}, state === 'failed' ? `exit code ${code}` : state);

/** @param {Job} job */
const isRunning = (job) => job.runs[0]?.state === 'running';

/** @param {Job} job */
function confirmForget(job) {
    const results = (/** @type {Job} */ each) => [each.run_count, each.succeeded_at, each.failures].join();
    confirmAction({
        title: `Forget the job ${job.name}?`,
        isWithoutReason: true,
        effects: [`The job and its ${pluralise(job.run_count, 'recorded run')} are removed, so it is no longer reported as overdue or failing.`,
            [h('b', null, 'A label that has already run can run again.'), ' Remove the job from every host’s schedule first.'],
            'This cannot be undone.'],
        button: 'Forget job',
        commandFor: () => gavelCommand('locks forget', job.name),
        outdated(/** @type {{job: Job | null}} */ {job: present}) {
            if (!present) return 'The job has already been forgotten.';
            return results(present) === results(job) && !isRunning(present) ? '' : 'The job has run again. Close this dialog and review it.';
        },
        async execute(reason, headers) {
            await send('DELETE', pathOf('runs', job.name), {}, headers);
            return ['The job ', name(job.name), ' was forgotten.'];
        },
    });
}

/** @param {{key: string, item: Run, isLive: boolean}} row */
function runRow({key, item, isLive}) {
    // The record of a run that its client did not start is removed.
    const wasUndone = !isLive && item.state === 'running';
    const duration = item.ended_at ? formatDuration(Date.parse(item.ended_at) - Date.parse(item.started_at)) : !wasUndone && formatAge(item.started_at);
    const host = item.host || item.session;
    return h('tr', {'data-key': key, class: wasUndone && 'gone'},
        h('td', null, name(item.label), item.attempt > 1 && h('div', {class: 'quiet'}, `attempt ${item.attempt}`), h('span', {class: 'narrow line'}, host)),
        h('td', {class: 'wide name'}, host),
        h('td', {class: 'number date started'}, formatTime(item.started_at), h('span', {class: 'narrow'}, duration)),
        h('td', {class: 'number few wide'}, duration), h('td', {class: 'result'}, wasUndone ? 'not started' : runResult(item)));
}

/** @param {Job} job @param {boolean} mayBreak @param {boolean} isFirstPage */
export function jobSection(job, mayBreak, isFirstPage) {
    const {rows, button} = stableList('runs', job.runs, (each) => String(each.token), {keepsRows: true, growsFreely: true});
    const causes = [job.overdue && 'No run has succeeded for more than 1.5 periods.',
        job.failures > 0 && `${job.failures > 1 ? `${pluralise(job.failures, 'run')} in a row` : 'The last finished run'} did not succeed.`];
    return h('section', {'aria-label': 'Job'}, subtitle('Job'),
        definitionList([
            ['Status', [jobStatus(job), isInTrouble(job) && `. ${causes.filter(Boolean).join(' ')}`]],
            ['Period', job.every ? `${formatPeriod(job.every)}${job.offset ? `, offset ${formatPeriod(job.offset)}` : ''}` : 'none, so the job is never overdue'],
            ['Last success', job.succeeded_at ? `${formatTime(job.succeeded_at)}, ${formatAge(job.succeeded_at)} ago` : `none since ${formatTime(job.created_at)}`],
            ['Attempts', `${job.attempts} for each label`]]),
        h('p', {class: 'acts'}, !mayBreak ? h('span', {class: 'quiet'}, 'Cannot forget the job: ', missingPermission('break', 'this lock'))
            : isRunning(job) ? h('button', {disabled: true, 'data-key': 'forget', title: 'The job is running.'}, 'Forget job…') : actionButton('Forget job…', () => confirmForget(job), 'forget')),
        h('section', null, subtitle(isFirstPage ? 'Recent runs' : 'Older runs', button),
            rows.length === 0 ? h('p', {class: 'quiet'}, 'No runs are recorded.')
                : table([['Label'], ['Host', 'wide'], ['Started', 'number date started'], ['Duration', 'number few wide'], ['Result', 'result']], rows.map(runRow)),
            pageLinks(job.next_cursor && hrefTo('locks', job.name, {runs: job.next_cursor}), !isFirstPage && hrefTo('locks', job.name))));
}
