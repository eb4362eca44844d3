// This module shows the cluster's health: a summary, the findings and the members.

import {h} from './dom.js';
import {link, name, subtitle, table} from './parts.js';
import {hrefTo} from './places.js';
import {noLeader} from './pulse.js';
import {stableList} from './steady.js';
import {formatAge, formatCount, formatList, pluralise, toSentence} from './words.js';

/** @import {Child, Finding, Health, Member} from './shapes.js' */

/** @param {Health} health */
export const localMember = (health) => health.members.find((each) => each.member_id === health.member_id);

/** @param {Health} health */
const unreachableMembers = (health) => health.members.filter((each) => !each.heard);

/** A reachable voter may still be unavailable, because its disk is full or it cannot reach the others. @param {Health} health */
const reachesQuorum = (health) => health.members.filter((each) => each.heard && each.role === 'voter').length >= health.quorum;

/** @param {Member} member @param {Health} health */
export const roleOf = (member, health) => member.member_id === health.leader_id ? 'leader' : member.role === 'voter' ? 'voter' : 'learner';

/** Links to the member's own web UI. The member reports that address itself, so the scheme is checked. @param {Member} member @param {string} text */
export const memberUiLink = (member, text) => /^https?:\/\//.test(member.client_address ?? '')
    ? h('a', {class: 'name', href: member.client_address}, text) : name(text);

/** @param {Health} health */
export function summary(health) {
    const leader = health.members.find((each) => each.member_id === health.leader_id);
    const missing = unreachableMembers(health).map((each) => each.name);
    const spare = health.alive - health.quorum;
    if (!health.leader_id) return `${noLeader} Writes are unavailable.`;
    if (spare < 0) return reachesQuorum(health) ? 'Quorum lost: too few voters are operational.' : 'This member cannot reach a quorum.';
    if (missing.length) {
        return `${formatList(missing)} ${missing.length === 1 ? 'is' : 'are'} unreachable. The cluster is available${spare === 0 ? ', but cannot tolerate another failure' : ''}.`;
    }
    if (health.findings.some((each) => each.level === 'problem')) return 'The cluster has a leader, but needs attention.';
    if (health.members.length === 1) return 'The single-member cluster is healthy.';
    const tolerated = spare === 0 ? 'no failures' : pluralise(spare, 'failure');
    return `All ${health.members.length} members are healthy. ${leader ? `${leader.name} is the leader. ` : ''}The cluster tolerates ${tolerated}.`;
}

/** @param {string} level @param {Child} what @param {Child} advice */
const row = (level, what, advice) => h('li', {class: level}, h('b', {class: 'level'}, toSentence(level).slice(0, -1)),
    h('div', null, h('p', null, what), h('p', {class: 'advice'}, advice)));

/** A single row says which members are missing, how many are needed and what to do first. @param {Health} health */
function quorumLostRow(health) {
    const missing = unreachableMembers(health);
    const own = localMember(health)?.name ?? 'this member';
    return row('problem',
        `${own} cannot reach ${formatList(missing.map((each) => each.name))}. A quorum needs ${health.quorum} of ${health.voters} voters, and ${health.alive} ${health.alive === 1 ? 'is' : 'are'} available.`,
        [`Start the members that are down. If one of these links works, ${own} is cut off by a network partition instead: `, missing.map((each, i) => [i > 0 && ', ', memberUiLink(each, each.name)]),
            '. In that case the others may still have a quorum. Without a quorum, no data is lost, but lock holders cannot renew their sessions and stop their work within their TTL. Only if a majority of the data directories is permanently lost, use ', h('code', null, 'gaveld recover'), '.']);
}

/** @param {Finding} finding @param {Health} health */
function findingRow({level, code, who, what, advice, alarm}, health) {
    const member = health.members.find((each) => each.name === who);
    const isLost = member?.role === 'voter' && ['member-unreachable', 'never-heard-from'].includes(code);
    const message = who ? [member ? link('members', who) : name(who), `: ${what}.`] : toSentence(what);
    // The member's advice describes a replacement on the command line, whose steps have a different order.
    const replacement = ['Start the member, or check the network to it. If it is permanently lost: ', h('a', {href: hrefTo('members', who)}, `Replace ${who}`)];
    return row(level, [message, alarm && [' ', h('code', {class: 'alarm-code', title: 'Alarm code'}, alarm)]], isLost ? replacement : advice);
}

/** @param {Health} health @param {boolean} isEmpty This is true if nothing is stored, so nothing can be lost. */
export function findings(health, isEmpty) {
    const has = (/** @type {string} */ code) => health.findings.some((each) => each.code === code);
    const isAlone = has('no-quorum') && !reachesQuorum(health);
    // The heading or another finding already covers these.
    const implied = [
        ...isAlone ? ['no-quorum', 'no-leader', 'no-leader-known', 'member-unreachable', 'never-heard-from'] : [],
        ...!health.leader_id || has('no-quorum') ? ['not-ready'] : [],
        ...unreachableMembers(health).length ? ['no-fault-tolerated'] : [], ...isEmpty ? ['single-voter'] : []];
    const rows = health.findings.filter((each) => !implied.includes(each.code)).map((each) => findingRow(each, health));
    if (isAlone) rows.unshift(quorumLostRow(health));
    return rows.length > 0 && h('section', {'aria-label': 'Health findings'}, h('ul', {class: 'findings'}, rows));
}

/** @param {Member} member */
export const downtimeText = (member) => member.last_heard ? `for ${formatAge(member.last_heard)}` : 'since startup';

/** @param {Health} health @param {boolean} isWide */
export function membersTable(health, isWide) {
    const {rows, button} = stableList('members', health.members, (each) => String(each.member_id));
    /** @param {Member} member */
    const state = (member) => member.heard ? [roleOf(member, health), member.member_id === health.member_id && h('span', {class: 'quiet'}, ' (local)')]
        : [h('b', null, 'unreachable'), member.last_heard && ` ${formatAge(member.last_heard)}`];
    // In the narrow table, the downtime needs the space of the lag.
    const hasNoLag = (/** @type {Member} */ member) => !isWide && !member.heard;
    /** @type {[string, string?][]} */
    const more = isWide ? [['Client address', 'wide'], ['Version', 'wide few']] : [];
    return [subtitle(isWide ? 'Cluster members' : 'Members', button), table([['Name', isWide ? '' : 'member'], ['Role'], ...more, ['Lag (slots)', 'number few']],
        rows.map(({key, item, isDeleted}) => h('tr', {'data-key': key, class: isDeleted ? 'gone' : !item.heard && 'missing'},
            h('td', null, link('members', item.name)), h('td', {class: 'line', colspan: hasNoLag(item) && 2}, isDeleted ? 'removed' : state(item)),
            isWide && [h('td', {class: 'wide line name'}, item.client_address), h('td', {class: 'wide line'}, item.version)],
            !hasNoLag(item) && h('td', {class: 'number few'}, !isDeleted && item.heard && formatCount(item.lag ?? 0)))))];
}
