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
        h('p', {class: 'clock'}, h('button', {class: 'plain', title: 'Change between UTC and the time of this machine', onclick}, `${clock(clockNow())} ${zone()}`)),
        caller(),
    ];
}

/** @param {string} news @param {Child[]} rest */
const problem = (news, ...rest) => h('p', {class: 'problem'}, h('b', null, news), ' ', rest);

/** @param {Place} place @param {Problem | null} unread Why the view could not be read again. */
export function trouble(place, unread) {
    const {beat} = line;
    const asOf = beat ? `You see how things were at ${clock(now())}.` : '';
    if (isSilent()) return problem(`${location.host} does not answer.`, `${asOf} It is asked again each second.`);
    if (line.trouble?.mayPass) return problem(`${location.host} tells no news.`, `${line.trouble.inWords} ${asOf}`);
    if (!beat || line.trouble) return null;
    const meant = otherCluster(beat.cluster_id);
    if (meant) {
        return problem('Another cluster.', `The link that you opened is about ${meant}, and at ${location.host} there is ${beat.cluster_id.slice(0, 8)} now. `,
            h('a', {href: to('')}, 'Go on with this one'));
    }
    const way = place.kind !== '' && h('a', {href: to('')}, 'What to do');
    if (!beat.leader_id) return way ? problem(noLeader, 'Nothing can be changed here, and what you see may be old. ', way) : problem('What you see may be old.');
    if (!beat.ready) return problem('This member does not serve.', 'What you see may be old. ', way);
    return unread && problem('This view could not be read again.', `${unread.inWords} What you see may be old.`);
}
