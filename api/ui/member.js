// The views at #/members and #/members/NAME show a member's health and the steps to replace it.

import {asProblem, authorHeaders, send} from './api.js';
import {confirmAction} from './dialog.js';
import {h} from './dom.js';
import {downtimeText, findings, localMember, membersTable, memberUiLink, roleOf, summary} from './health.js';
import {actionButton, breadcrumb, command, definitionList, missingPermission, name, subtitle, title} from './parts.js';
import {hrefTo} from './places.js';
import {isAllowed, pulse} from './pulse.js';
import {reportOutcome} from './signals.js';
import {formatList, gavelCommand, pluralise, toSentence} from './words.js';

/** @import {Health, Member, View} from './shapes.js' */
/** @typedef {{voters: number[], live: number, quorum: number}} Voters */

// The members validate a change with the same limit.
const lagMax = 4096;

/** @param {Member} member */
const hasCaughtUp = (member) => member.heard && member.lag !== undefined && member.lag <= lagMax;

/** @param {Health} health */
const liveMemberIds = (health) => health.members.filter(hasCaughtUp).map((each) => each.member_id).join();

/** @param {Health} health @param {{before: Voters, after: Voters}} plan */
function planTable(health, {before, after}) {
    const named = (/** @type {number} */ id) => health.members.find((each) => each.member_id === id)?.name ?? id;
    /** @param {string} when @param {Voters} set */
    const planRow = (when, {voters, live, quorum}) => h('tr', null, h('th', {scope: 'row'}, when), h('td', {class: 'name'}, voters.map(named).join(', ')),
        h('td', {class: 'number'}, `${live} of ${voters.length}`), h('td', {class: 'number'}, Math.max(0, live - quorum)));
    return h('table', {class: 'plan'}, h('thead', null, h('tr', null, h('td', {class: 'place'}), h('th', null, 'Voters'), h('th', {class: 'number few'}, 'Live'), h('th', {class: 'number few'}, 'Can fail'))),
        h('tbody', null, planRow('Before', before), planRow('After', after)));
}

/** @param {Health} health @param {Member} old @param {Member} joiner */
async function confirmReplacement(health, old, joiner) {
    const voters = [...health.members.filter((each) => each.role === 'voter' && each.member_id !== old.member_id), joiner].map((each) => each.member_id);
    const epoch = health.newest_epoch;
    /** @param {boolean} isDryRun @param {Record<string, string>} headers */
    const sendChange = (isDryRun, headers) => send('PUT', 'members', {epoch, dry_run: isDryRun || undefined}, {...headers, 'Content-Type': 'application/json'}, JSON.stringify({voters}));
    const from = location.hash;
    const plan = await sendChange(true, {}).catch((error) => void reportOutcome(`The change could not be planned. ${asProblem(error).description}`));
    if (!plan || location.hash !== from) return;
    /** @type {{level: string, detail: string}[]} */
    const reasons = plan.reasons;
    const blockers = reasons.filter((each) => each.level === 'unsafe' || each.level === 'impossible').map((each) => each.detail).join('; ');
    // A plan counts an unreachable member as live for a few seconds longer than the health report does.
    const countsUnreachable = plan.after.live > health.members.filter((each) => each.heard && voters.includes(each.member_id)).length;
    confirmAction({
        title: `Replace ${old.name} with ${joiner.name}?`,
        effects: [planTable(health, plan),
            `${old.name} is removed permanently. Its data directory and its member ID cannot be used again.`,
            `Locks, sessions and keys are not affected. Add the address of ${joiner.name} to your clients’ endpoints yourself.`,
            old.member_id === health.member_id && `${old.name} serves this web UI, which will stop updating.`,
            ...reasons.filter((each) => each.level === 'warning').map((each) => `Warning: ${each.detail}.`)],
        button: `Replace ${old.name} with ${joiner.name}`,
        commandFor: (reason) => gavelCommand('member replace', voters.join(','), {epoch, reason}),
        outdated() {
            if (plan.verdict !== 'safe') return `This change is unsafe: ${blockers}.`;
            return !countsUnreachable && pulse.health?.newest_epoch === epoch && liveMemberIds(pulse.health) === liveMemberIds(health) ? '' : 'The members have changed. Close this dialog and review them again.';
        },
        async execute(reason, headers) {
            const {governs, still_needed: needed = []} = await sendChange(false, {...headers, ...authorHeaders(reason)});
            if (governs) return `${joiner.name} has replaced ${old.name} as a voter.`;
            return `The change is committed, but the new voters cannot operate on their own yet. Keep ${formatList(needed.map((/** @type {Member} */ each) => each.name)) || 'all members'} running.`;
        },
    });
}

/** @param {Health} health */
function joinInstructions(health) {
    const number = Math.max(...health.members.map((each) => Math.max(each.member_id, Number(/\d{1,6}$/.exec(each.name) ?? 0)))) + 1;
    const next = `${/^([\w.-]*?)\d+$/.exec(health.members[0].name)?.[1] ?? 'n'}${number}`;
    const address = /^https?:\/\/[\w.:[\]-]+$/.exec(localMember(health)?.client_address ?? '')?.[0] ?? 'URL';
    const needsJoinToken = Boolean(pulse.access?.enabled);
    return [needsJoinToken && [h('p', null, 'Create a join token, and save it in a file on the new host:'), command(['gavel', 'member', 'invite', next])],
        h('p', null, 'Start the new member with an empty data directory:'),
        command(['gaveld', `--name ${next}`, `--join ${address}`, '--join-as learner', ...needsJoinToken ? ['--join-token-file FILE'] : [], '--listen HOST:7400', '--peer-listen HOST:7500']),
        h('p', {class: 'below'}, 'Add the same TLS options as on the other members, or ', h('code', null, '--insecure-listen'), ' if they use that.')];
}

/** @param {Member} learner */
const lostLearnerAdvice = (learner) => [
    h('p', null, `The learner ${learner.name} is unreachable. Restart it, or remove it:`), command(gavelCommand('member rm', learner.name, {}))];

/** @param {Health} health @param {Member} old @param {boolean} mayWrite */
function replacement(health, old, mayWrite) {
    const learners = health.members.filter((each) => each.role === 'learner');
    const ready = learners.filter(hasCaughtUp);
    const names = (/** @type {Member[]} */ members) => formatList(members.map((each) => each.name));
    /** @param {boolean} isDone @param {import('./shapes.js').Child[]} content */
    const step = (isDone, ...content) => h('li', {class: isDone && 'finished'}, isDone && h('b', null, 'Done. '), content);
    const live = learners.filter((each) => each.heard), [first] = live;
    const lost = learners.filter((each) => !each.heard).map(lostLearnerAdvice);
    if (!health.leader_id) {
        return h('section', null, subtitle('Replace this member'), h('p', null, 'Members can be replaced only while the cluster has a leader. ',
            h('a', {href: hrefTo('')}, 'View health'), ' to restore the quorum first.'));
    }
    return h('section', null, subtitle(old.heard ? 'Replace this member' : 'Restart or replace this member'),
        !old.heard && h('p', null, 'If its data directory is intact, restart ', h('code', null, 'gaveld'), ' on that host, and it catches up automatically. Otherwise, replace it:'),
        h('ol', {class: 'steps'},
            step(Boolean(first), first ? `A new member has joined: ${names(live)}.` : joinInstructions(health), h('div', null, lost)),
            step(ready.length > 0, ready.length ? `${names(ready)} has caught up.` : !first ? 'Wait for the new member to appear here and catch up.'
                : `${first.name} is catching up: ${pluralise(first.lag ?? 0, 'command')} behind.`),
            step(false, h('p', null, `Make the new member a voter and remove ${old.name}, in one step.`), !mayWrite ? h('p', {class: 'quiet'}, 'Not permitted: ', missingPermission('write', 'members'))
                : ready.length === 0 ? h('button', {disabled: true}, 'Replace…')
                    : ready.map((each) => h('div', {'data-key': each.name}, actionButton(`Replace ${old.name} with ${each.name}…`, () => confirmReplacement(health, old, each)))))));
}

/** @param {Health} health @param {Member} member @param {boolean} mayWrite */
function memberDetails(health, member, mayWrite) {
    const address = member.client_address;
    return [
        h('p', {class: 'lead'}, !member.heard ? `Unreachable ${downtimeText(member)}.`
            : `${toSentence(roleOf(member, health))} ${!pulse.beat?.ready || !health.leader_id ? 'Replication lag unknown'
                : member.lag ? `${pluralise(member.lag, 'command')} behind` : 'Up to date'}.`),
        definitionList([['Client address', address ? memberUiLink(member, address) : 'unknown'], ['Peer address', name(member.peer_address)], ['Version', member.version ?? 'unknown']]),
        member.role === 'voter' ? replacement(health, member, mayWrite) : !member.heard && h('section', null, lostLearnerAdvice(member))];
}

/** @type {View<{mayWrite: boolean}>} */
export const memberView = {
    title: (place) => place.name ? `Member ${place.name}` : 'Members',
    watches: () => ({}),
    load: async () => ({mayWrite: await isAllowed('members', 'write')}),
    draw(place, {mayWrite}) {
        const {health} = pulse;
        if (!health) return [title('Members'), h('p', {class: 'lead'}, pulse.access?.enabled ? missingPermission('read', 'members') : 'This member has joined, and is waiting for its first snapshot.')];
        if (!place.name) return [title(summary(health)), findings(health, false), h('section', null, membersTable(health, true))];
        const member = health.members.find((each) => each.name === place.name);
        return [breadcrumb('members', 'Members'), h('h1', {tabindex: -1, class: 'name'}, h('b', null, place.name)),
            member ? memberDetails(health, member, mayWrite) : h('p', {class: 'lead'}, 'No member has this name. It may have been removed.')];
    },
};
