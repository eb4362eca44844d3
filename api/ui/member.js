// #/members and #/members/NAME: how a member is, and the steps of its replacement.

import {asProblem, noteFields, send} from './api.js';
import {confirm} from './dialog.js';
import {h} from './dom.js';
import {absenceOf, findings, membersTable, ownOf, pageOf, roleOf, summary} from './health.js';
import {command, facts, lackOf, name, opener, subtitle, title, wayUp} from './parts.js';
import {line, may} from './pulse.js';
import {done} from './signals.js';
import {gavel, listed, many, sentence} from './words.js';

/** @import {Health, Member, View} from './shapes.js' */
/** @typedef {{voters: number[], live: number, quorum: number}} Voters */

// The members judge a change by the same limit.
const lagMax = 4096;

/** @param {Member} member */
const hasCaughtUp = (member) => member.heard && member.lag !== undefined && member.lag <= lagMax;

/** @param {Health} health */
const aliveIn = (health) => health.members.filter(hasCaughtUp).map((each) => each.member_id).join();

/** @param {Health} health @param {{before: Voters, after: Voters}} plan */
function planTable(health, {before, after}) {
    const named = (/** @type {number} */ id) => health.members.find((each) => each.member_id === id)?.name ?? id;
    /** @param {string} when @param {Voters} set */
    const side = (when, {voters, live, quorum}) => h('tr', null, h('th', {scope: 'row'}, when), h('td', {class: 'name'}, voters.map(named).join(', ')),
        h('td', {class: 'number'}, `${live} of ${voters.length}`), h('td', {class: 'number'}, Math.max(0, live - quorum)));
    return h('table', {class: 'plan'}, h('thead', null, h('tr', null, h('td', {class: 'place'}), h('th', null, 'Voters'), h('th', {class: 'number few'}, 'Live'), h('th', {class: 'number few'}, 'Can fail'))),
        h('tbody', null, side('Before', before), side('After', after)));
}

/** @param {Health} health @param {Member} old @param {Member} newcomer */
async function swap(health, old, newcomer) {
    const voters = [...health.members.filter((each) => each.role === 'voter' && each.member_id !== old.member_id), newcomer].map((each) => each.member_id);
    const epoch = health.newest_epoch;
    /** @param {boolean} isDry @param {Record<string, string>} fields */
    const ask = (isDry, fields) => send('PUT', 'members', {epoch, dry_run: isDry || undefined}, {...fields, 'Content-Type': 'application/json'}, JSON.stringify({voters}));
    const from = location.hash;
    const plan = await ask(true, {}).catch((error) => void done(`The change could not be planned. ${asProblem(error).inWords}`));
    if (!plan || location.hash !== from) return;
    /** @type {{level: string, detail: string}[]} */
    const reasons = plan.reasons;
    const objections = reasons.filter((each) => each.level === 'unsafe' || each.level === 'impossible').map((each) => each.detail).join('; ');
    // A plan counts a silent member for some seconds longer than health does.
    const countsSilent = plan.after.live > health.members.filter((each) => each.heard && voters.includes(each.member_id)).length;
    confirm({
        title: `Replace ${old.name} with ${newcomer.name}?`,
        effects: [planTable(health, plan),
            `${old.name} is removed permanently. Its data directory and its member ID cannot be used again.`,
            `Locks, sessions and keys are not affected. Add the address of ${newcomer.name} to your clients’ endpoints yourself.`,
            old.member_id === health.member_id && `${old.name} serves this web UI, which will stop updating.`,
            ...reasons.filter((each) => each.level === 'warning').map((each) => `Warning: ${each.detail}.`)],
        button: `Replace ${old.name} with ${newcomer.name}`,
        same: (reason) => gavel('member replace', voters.join(','), {epoch, reason}),
        outdated() {
            if (plan.verdict !== 'safe') return `This change is unsafe: ${objections}.`;
            return !countsSilent && line.health?.newest_epoch === epoch && aliveIn(line.health) === aliveIn(health) ? '' : 'The members have changed. Close this dialog and review them again.';
        },
        async carryOut(reason, fields) {
            const {governs, still_needed: needed = []} = await ask(false, {...fields, ...noteFields(reason)});
            if (governs) return `${newcomer.name} has replaced ${old.name} as a voter.`;
            return `The change is committed, but the new voters cannot operate on their own yet. Keep ${listed(needed.map((/** @type {Member} */ each) => each.name)) || 'all members'} running.`;
        },
    });
}

/** @param {Health} health */
function joining(health) {
    const number = Math.max(...health.members.map((each) => Math.max(each.member_id, Number(/\d{1,6}$/.exec(each.name) ?? 0)))) + 1;
    const next = `${/^([\w.-]*?)\d+$/.exec(health.members[0].name)?.[1] ?? 'n'}${number}`;
    const address = /^https?:\/\/[\w.:[\]-]+$/.exec(ownOf(health)?.client_address ?? '')?.[0] ?? 'URL';
    const isGuarded = Boolean(line.access?.enabled);
    return [isGuarded && [h('p', null, 'Create a join token, and save it in a file on the new host:'), command(['gavel', 'member', 'invite', next])],
        h('p', null, 'Start the new member with an empty data directory:'),
        command(['gaveld', `--name ${next}`, `--join ${address}`, '--join-as learner', ...isGuarded ? ['--join-token-file FILE'] : [], '--listen HOST:7400', '--peer-listen HOST:7500']),
        h('p', {class: 'below'}, 'Add the same TLS options as on the other members, or ', h('code', null, '--insecure-listen'), ' if they use that.')];
}

/** @param {Health} health @param {Member} old @param {boolean} mayWrite */
function replacement(health, old, mayWrite) {
    const learners = health.members.filter((each) => each.role === 'learner');
    const ready = learners.filter(hasCaughtUp);
    const names = (/** @type {Member[]} */ members) => listed(members.map((each) => each.name));
    /** @param {boolean} isDone @param {import('./shapes.js').Child[]} words */
    const step = (isDone, ...words) => h('li', {class: isDone && 'finished'}, isDone && h('b', null, 'Done. '), words);
    const [first] = learners;
    return h('section', null, subtitle(old.heard ? 'Replace this member' : 'Restart or replace this member'),
        !old.heard && h('p', null, 'If its data directory is intact, restart ', h('code', null, 'gaveld'), ' on that host, and it catches up automatically. Otherwise, replace it:'),
        h('ol', {class: 'steps'},
            step(Boolean(first), first ? `A new member has joined: ${names(learners)}.` : joining(health)),
            step(ready.length > 0, ready.length ? `${names(ready)} has caught up.` : !first ? 'Wait for the new member to appear here and catch up.'
                : first.heard ? `${first.name} is catching up: ${many(first.lag ?? 0, 'slot')} behind.` : `${first.name} is unreachable.`),
            step(false, h('p', null, `Make the new member a voter and remove ${old.name}, in one step.`), !mayWrite ? h('p', {class: 'quiet'}, 'Not permitted: ', lackOf('write', 'members'))
                : ready.length === 0 ? h('button', {disabled: true}, 'Replace…')
                    : ready.map((each) => h('div', {'data-key': each.name}, opener(`Replace ${old.name} with ${each.name}…`, () => swap(health, old, each)))))));
}

/** @param {Health} health @param {Member} member @param {boolean} mayWrite */
function one(health, member, mayWrite) {
    const address = member.client_address;
    return [
        h('p', {class: 'lead'}, !member.heard ? `Unreachable ${absenceOf(member)}.`
            : `${sentence(roleOf(member, health))} ${!line.beat?.ready || !health.leader_id ? 'Replication lag unknown'
                : member.lag ? `${many(member.lag, 'slot')} behind` : 'Up to date'}.`),
        facts([['Client address', address ? pageOf(member, address) : 'unknown'], ['Peer address', name(member.peer_address)], ['Version', member.version ?? 'unknown']]),
        member.role === 'voter' && replacement(health, member, mayWrite)];
}

/** @type {View<{mayWrite: boolean}>} */
export const memberView = {
    title: (place) => place.name ? `Member ${place.name}` : 'Members',
    watches: () => ({}),
    load: async () => ({mayWrite: await may('members', 'write')}),
    draw(place, {mayWrite}) {
        const {health} = line;
        if (!health) return [title('Members'), h('p', {class: 'lead'}, line.access?.enabled ? lackOf('read', 'members') : 'This member has joined, and is waiting for its first snapshot.')];
        if (!place.name) return [title(summary(health)), findings(health, false), h('section', null, membersTable(health, true))];
        const member = health.members.find((each) => each.name === place.name);
        return [wayUp('members', 'Members'), h('h1', {tabindex: -1, class: 'name'}, h('b', null, place.name)),
            member ? one(health, member, mayWrite) : h('p', {class: 'lead'}, 'No member has this name. It may have been removed.')];
    },
};
