// The loop: it picks the view for the address, loads it when the pulse tells of a change, and draws it.

import {asProblem, forgetRefusals, get} from './api.js';
import {closeDialog, drawDialog} from './dialog.js';
import {byId, h, show, spelled} from './dom.js';
import {findView} from './find.js';
import {folderView} from './folder.js';
import {clusterName, header, trouble} from './frame.js';
import {keyView} from './key.js';
import {lockView} from './lock.js';
import {locksView} from './locks.js';
import {memberView} from './member.js';
import {overview} from './overview.js';
import {title} from './parts.js';
import {here} from './places.js';
import {follow, line} from './pulse.js';
import {sessionView} from './session.js';
import {leaveSignIn, signIn} from './sign_in.js';
import {announce, focusHeading, signals} from './signals.js';
import {renewAll, underThePointer} from './steady.js';

/** @import {Problem} from './api.js' */
/** @import {Place, View} from './shapes.js' */

// However much is written, a page reads its view about twice a second at most.
const restMs = 400;
const retryMs = 2000;

/** @param {Place} place @returns {View<any>} */
function viewAt({kind, name}) {
    if (kind === 'locks') return name ? lockView : locksView;
    if (kind === 'config') return name && !name.endsWith('/') ? keyView : folderView;
    if (kind === 'members') return memberView;
    return kind === 'sessions' && name ? sessionView : kind === 'find' && name ? findView : overview;
}

/**
 * One stay at an address. `unread` is why its last load failed, and `outcome` how its last act ended.
 * @typedef {{place: Place, view: View<any>, data: unknown, unread: Problem | null, outcome: HTMLElement | null,
 *     isDue: boolean, isLoading: boolean, wantsRenewal: boolean, wantsFocus: boolean}} Visit
 */

/** @param {Place} place @returns {Visit} */
const visitTo = (place) => ({place, view: viewAt(place), data: null, unread: null, outcome: null, isDue: false, isLoading: false, wantsRenewal: false, wantsFocus: false});

let visit = visitTo(here());

function content() {
    const {place, view, data, unread} = visit;
    const refusal = unread ?? (line.trouble?.mayPass ? null : line.trouble);
    if (data && line.beat) return view.draw(place, data);
    return refusal && [title(view.title(place)), h('p', {class: 'lead'}, refusal.inWords)];
}

function draw() {
    const {place, view, data, unread, outcome} = visit;
    const form = signIn(unread);
    if (form) closeDialog();
    const shown = form ?? content();
    underThePointer(() => {
        show(byId('header'), header(place));
        show(byId('band'), [trouble(place, data ? unread : null), outcome?.cloneNode(true)]);
        // Until the new view is there, the old one stays, and cannot be pressed.
        if (shown) show(byId('main'), shown);
    });
    byId('main').classList.toggle('leaving', !shown);
    document.title = spelled(`${view.title(place)} · ${clusterName()}`);
    drawDialog(data);
    if (!shown || !visit.wantsFocus) return;
    visit.wantsFocus = false;
    scrollTo(0, 0);
    focusHeading();
}

/** @param {Visit} mine */
async function loadOnce(mine) {
    const renews = mine.wantsRenewal;
    try {
        line.access = await get('access');
        mine.data = await mine.view.load(mine.place);
        mine.unread = null;
        if (renews && mine === visit) renewAll();
        mine.wantsRenewal &&= !renews;
    } catch (error) {
        mine.unread = asProblem(error);
        if (!mine.unread.mayPass) mine.data = null;
    }
}

async function load() {
    const mine = visit;
    mine.isDue = true;
    if (mine.isLoading) return;
    mine.isLoading = true;
    while (mine.isDue && mine === visit && !document.hidden) {
        mine.isDue = false;
        await loadOnce(mine);
        if (mine === visit) draw();
        // A pulse that comes back says `changed` by itself.
        const retries = Boolean(mine.unread?.mayPass) && !line.trouble;
        mine.isDue ||= retries;
        await new Promise((resolve) => setTimeout(resolve, retries ? retryMs : restMs));
    }
    mine.isLoading = false;
}

const listen = () => follow(document.hidden ? null : visit.view.watches(visit.place));

/** @param {boolean} wantsFocus */
function arrive(wantsFocus) {
    closeDialog();
    leaveSignIn();
    visit = {...visitTo(here()), wantsFocus, wantsRenewal: true};
    if (!line.trouble?.mayPass) line.trouble = null;
    listen();
    load();
    draw();
}

addEventListener('hashchange', () => arrive(document.activeElement?.id !== 'prefix'));
signals.addEventListener('caller', () => {
    // Nothing of what the last token could see stays.
    Object.assign(line, {access: null, health: null, beat: null});
    byId('main').replaceChildren();
    forgetRefusals();
    arrive(true);
});
signals.addEventListener('redraw', draw);
signals.addEventListener('reload', load);
signals.addEventListener('rights', () => { visit.wantsRenewal = true; });
signals.addEventListener('done', (event) => {
    const outcome = h('p', {class: 'done'}, /** @type {CustomEvent} */ (event).detail);
    announce(outcome.textContent ?? '');
    Object.assign(visit, {outcome, wantsRenewal: true, wantsFocus: true});
    draw();
    load();
});
document.addEventListener('visibilitychange', () => {
    visit.wantsRenewal = true;
    listen();
});
addEventListener('keydown', (event) => {
    // A key that is held would go on to whatever gets the focus.
    if (event.key === 'Enter' && event.repeat && !(event.target instanceof HTMLTextAreaElement)) event.preventDefault();
    const isTyping = event.target instanceof HTMLInputElement || event.target instanceof HTMLTextAreaElement;
    if (event.key !== '/' || event.ctrlKey || event.metaKey || isTyping) return;
    event.preventDefault();
    byId('go').focus();
});
byId('skip').onclick = focusHeading;

arrive(false);
// A beat draws the page. Without one the clock in the head still goes.
setInterval(() => line.trouble && !document.hidden && draw(), 1000);
