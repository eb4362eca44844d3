// What stands on every view: the head, and the band for what concerns all that is shown.

import {h} from './dom.js';
import {search} from './find.js';
import {otherCluster, to} from './places.js';
import {isSilent, line, noLeader} from './pulse.js';
import {caller} from './sign_in.js';
import {redraw} from './signals.js';
import {changeZone, clock, clockNow, now, zone} from './words.js';

/** @import {Problem} from './api.js' */
/** @import {Child, Place} from './shapes.js' */

export const clusterName = () => line.beat?.cluster_name || location.host;

/** @param {Place} place */
export function header({kind}) {
    const current = kind === 'sessions' ? 'locks' : kind;
    const views = [['', 'Overview'], ['locks', 'Locks'], ['config', 'Configuration'], ['members', 'Members']];
    const onclick = () => {
        changeZone();
        redraw();
    };
    return [
        h('p', {class: 'cluster'}, h('b', null, clusterName()), h('span', {class: 'quiet'}, line.beat?.cluster_id.slice(0, 8))),
        h('nav', {'aria-label': 'Views'}, views.map(([each, text]) => h('a', {href: to(each), 'aria-current': each === current && 'page'}, text))),
        search(),
        h('p', {class: 'clock'}, h('button', {class: 'plain', title: 'Switch between UTC and local time', onclick}, `${clock(clockNow())} ${zone()}`)),
        caller(),
    ];
}

/** @param {string} news @param {Child[]} rest */
const problem = (news, ...rest) => h('p', {class: 'problem'}, h('b', null, news), ' ', rest);

/** @param {Place} place @param {Problem | null} unread Why the view could not be read again. */
export function trouble(place, unread) {
    const {beat} = line;
    const asOf = beat ? `Showing data as of ${clock(now())}.` : '';
    if (isSilent()) return problem(`${location.host} is not responding.`, `${asOf} Retrying every second.`);
    if (line.trouble?.mayPass) return problem(`${location.host} is not sending updates.`, `${line.trouble.inWords} ${asOf}`);
    if (!beat || line.trouble) return null;
    const meant = otherCluster(beat.cluster_id);
    if (meant) {
        return problem('Different cluster.', `This link is for cluster ${meant}, but ${location.host} now serves cluster ${beat.cluster_id.slice(0, 8)}. `,
            h('a', {href: to('')}, 'Continue with this cluster'));
    }
    const way = place.kind !== '' && h('a', {href: to('')}, 'View health');
    if (!beat.leader_id) return way ? problem(noLeader, 'Changes are disabled, and the data may be stale. ', way) : problem('The data may be stale.');
    if (!beat.ready) return problem('This member is not ready.', 'The data may be stale. ', way);
    return unread && problem('This view could not be refreshed.', `${unread.inWords} The data may be stale.`);
}
