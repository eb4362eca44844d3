// Every view has a header, and a banner for problems that affect all displayed data.

import {h} from './dom.js';
import {searchBox} from './find.js';
import {hrefTo, mismatchedCluster} from './places.js';
import {isUnresponsive, noLeader, pulse} from './pulse.js';
import {identityBar} from './sign_in.js';
import {redraw} from './signals.js';
import {clockNow, formatTime, now, timeZoneName, toggleTimeZone} from './words.js';

/** @import {Problem} from './api.js' */
/** @import {Child, Place} from './shapes.js' */

export const clusterName = () => pulse.beat?.cluster_name || location.host;

/** @param {Place} place */
export function header({kind}) {
    const current = ['new', 'history', 'compare', 'rollback', 'deleted'].includes(kind) ? 'config' : kind;
    const views = [['', 'Overview'], ['locks', 'Locks'], ['jobs', 'Jobs'], ['sessions', 'Sessions'], ['config', 'Configuration'], ['members', 'Members']];
    const onclick = () => {
        toggleTimeZone();
        redraw();
    };
    return [
        h('p', {class: 'cluster'}, h('b', null, clusterName()), h('span', {class: 'quiet'}, pulse.beat?.cluster_id.slice(0, 8))),
        h('nav', {'aria-label': 'Views'}, views.map(([each, text]) => h('a', {href: hrefTo(each), 'aria-current': each === current && 'page'}, text))),
        searchBox(),
        h('p', {class: 'clock'}, h('button', {class: 'plain', title: 'Switch between UTC and local time', onclick}, `${formatTime(clockNow())} ${timeZoneName()}`)),
        identityBar(),
    ];
}

/** @param {string} headline @param {Child[]} rest */
const problem = (headline, ...rest) => h('p', {class: 'problem'}, h('b', null, headline), ' ', rest);

/** @param {Place} place @param {Problem | null} loadError This says why the view could not be refreshed. */
export function statusBanner(place, loadError) {
    const {beat} = pulse;
    const dataAge = beat ? `Showing data as of ${formatTime(now())}.` : '';
    if (isUnresponsive()) return problem(`${location.host} is not responding.`, `${dataAge} Retrying every second.`);
    if (pulse.streamError?.isRetryable) return problem(`${location.host} is not sending updates.`, `${pulse.streamError.description} ${dataAge}`);
    if (!beat || pulse.streamError) return null;
    const expectedCluster = mismatchedCluster(beat.cluster_id);
    if (expectedCluster) {
        return problem('Different cluster.', `This link is for cluster ${expectedCluster}, but ${location.host} now serves cluster ${beat.cluster_id.slice(0, 8)}. `,
            h('a', {href: hrefTo('')}, 'Continue with this cluster'));
    }
    const healthLink = place.kind !== '' && h('a', {href: hrefTo('')}, 'View health');
    if (!beat.leader_id) return healthLink ? problem(noLeader, 'Changes are disabled, and the data may be stale. ', healthLink) : problem('The data may be stale.');
    if (!beat.ready) return problem('This member is not ready.', 'The data may be stale. ', healthLink);
    return loadError && problem('This view could not be refreshed.', `${loadError.description} The data may be stale.`);
}
