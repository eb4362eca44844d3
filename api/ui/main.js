// The main loop selects the view for the URL, reloads it when the pulse reports a change, and renders it.

import {asProblem, clearForbidden, get} from './api.js';
import {compareView} from './compare.js';
import {deletedView} from './deleted.js';
import {closeDialog, drawDialog} from './dialog.js';
import {byId, escapeInvisible, h, patchChildren} from './dom.js';
import {findView} from './find.js';
import {folderView} from './folder.js';
import {clusterName, header, statusBanner} from './frame.js';
import {jobsView} from './jobs.js';
import {keyView} from './key.js';
import {lockView} from './lock.js';
import {locksView} from './locks.js';
import {memberView} from './member.js';
import {newKeyView} from './new_key.js';
import {overview} from './overview.js';
import {title} from './parts.js';
import {currentRoute} from './places.js';
import {pulse, subscribe} from './pulse.js';
import {rollbackView} from './rollback.js';
import {sessionView} from './session.js';
import {sessionsView} from './sessions.js';
import {leaveSignIn, signIn} from './sign_in.js';
import {announce, focusHeading, signals} from './signals.js';
import {keepPointerPosition, resetLists} from './steady.js';
import {timelineView} from './timeline.js';

/** @import {Problem} from './api.js' */
/** @import {Place, View} from './shapes.js' */

// A page reloads its view about twice a second at most, regardless of the write rate.
const reloadPauseMs = 400;
const repeatMs = 2000;

/** @param {Place} place @returns {View<any>} */
function viewAt({kind, name}) {
    if (kind === 'locks') return name ? lockView : locksView;
    if (kind === 'jobs') return jobsView;
    if (kind === 'config') return name && !name.endsWith('/') ? keyView : folderView;
    if (kind === 'members') return memberView;
    if (kind === 'sessions') return name ? sessionView : sessionsView;
    if (kind === 'new') return newKeyView;
    if (kind === 'history') return timelineView;
    if (kind === 'compare') return compareView;
    if (kind === 'rollback') return rollbackView;
    if (kind === 'deleted') return deletedView;
    return kind === 'find' && name ? findView : overview;
}

/**
 * A Visit lasts while the URL stays the same. `loadError` is the failure of its last load, and `outcome` the result of its last action.
 * @typedef {{place: Place, view: View<any>, data: unknown, loadError: Problem | null, outcome: HTMLElement | null,
 *     isOutcomeCurrent?: (data: unknown) => boolean, isDue: boolean, isLoading: boolean, wantsReset: boolean, wantsFocus: boolean}} Visit
 */

/** @param {Place} place @returns {Visit} */
const visitTo = (place) => ({place, view: viewAt(place), data: null, loadError: null, outcome: null, isDue: false, isLoading: false, wantsReset: false, wantsFocus: false});

let visit = visitTo(currentRoute());

function content() {
    const {place, view, data, loadError} = visit;
    const failure = loadError ?? (pulse.streamError?.isRetryable ? null : pulse.streamError);
    if (data && pulse.beat) return view.draw(place, data);
    return failure && [title(view.title(place)), view.filter?.(place), h('p', {class: 'lead'}, failure.description)];
}

function draw() {
    const {place, view, data, loadError, outcome} = visit;
    const form = signIn(loadError);
    if (form) closeDialog();
    const shown = form ?? content();
    keepPointerPosition(() => {
        patchChildren(byId('header'), header(place));
        patchChildren(byId('band'), [statusBanner(place, data ? loadError : null), outcome?.cloneNode(true)]);
        // The old view stays visible, but disabled, until the new one has loaded.
        if (shown) patchChildren(byId('main'), shown);
    });
    byId('main').classList.toggle('leaving', !shown);
    document.title = escapeInvisible(`${view.title(place)} · ${clusterName()}`);
    drawDialog(data);
    if (!shown || !visit.wantsFocus) return;
    visit.wantsFocus = false;
    scrollTo(0, 0);
    focusHeading();
}

/** @param {Visit} target */
async function loadOnce(target) {
    const resets = target.wantsReset;
    try {
        pulse.access = await get('access');
        target.data = await target.view.load(target.place);
        target.loadError = null;
        if (target.isOutcomeCurrent?.(target.data) === false) target.outcome = null;
        if (resets && target === visit) resetLists();
        target.wantsReset &&= !resets;
    } catch (error) {
        target.loadError = asProblem(error);
        if (!target.loadError.isRetryable) target.data = null;
    }
}

async function load() {
    const target = visit;
    target.isDue = true;
    if (target.isLoading) return;
    target.isLoading = true;
    while (target.isDue && target === visit && !document.hidden) {
        target.isDue = false;
        await loadOnce(target);
        if (target === visit) draw();
        // A pulse sends `changed` when it reconnects, so no retry is needed while it is down.
        const repeats = Boolean(target.loadError ? target.loadError.isRetryable : target.view.isPolled?.(target.data)) && !pulse.streamError;
        target.isDue ||= repeats;
        await new Promise((resolve) => setTimeout(resolve, repeats ? repeatMs : reloadPauseMs));
    }
    target.isLoading = false;
}

const updateSubscription = () => subscribe(document.hidden ? null : visit.view.watches(visit.place));

/** @param {boolean} wantsFocus */
function navigate(wantsFocus) {
    closeDialog();
    leaveSignIn();
    visit = {...visitTo(currentRoute()), wantsFocus, wantsReset: true};
    if (!pulse.streamError?.isRetryable) pulse.streamError = null;
    updateSubscription();
    load();
    draw();
}

addEventListener('hashchange', () => navigate(document.activeElement?.id !== 'prefix'));
signals.addEventListener('caller', () => {
    // Nothing that the previous token could see may remain.
    Object.assign(pulse, {access: null, health: null, beat: null});
    byId('main').replaceChildren();
    clearForbidden();
    navigate(true);
});
signals.addEventListener('redraw', draw);
signals.addEventListener('reload', load);
signals.addEventListener('refresh', () => {
    visit.wantsReset = true;
    load();
});
signals.addEventListener('rights', () => { visit.wantsReset = true; });
signals.addEventListener('begin', () => { visit.outcome = null; });
signals.addEventListener('done', (event) => {
    const {message, isCurrent} = /** @type {CustomEvent} */ (event).detail;
    const outcome = h('p', {class: 'done'}, message);
    announce(outcome.textContent ?? '');
    Object.assign(visit, {outcome, isOutcomeCurrent: isCurrent, wantsReset: true, wantsFocus: true});
    draw();
    load();
});
document.addEventListener('visibilitychange', () => {
    visit.wantsReset = true;
    updateSubscription();
});
addEventListener('keydown', (event) => {
    // A held key would activate whichever element gets the focus next.
    if (event.key === 'Enter' && event.repeat && !(event.target instanceof HTMLTextAreaElement)) event.preventDefault();
    const isTyping = event.target instanceof HTMLInputElement || event.target instanceof HTMLTextAreaElement;
    if (event.key !== '/' || event.ctrlKey || event.metaKey || isTyping) return;
    event.preventDefault();
    byId('go').focus();
});
byId('skip').onclick = focusHeading;

navigate(false);
// Beats normally render the page. This timer keeps the header's clock running without them.
setInterval(() => pulse.streamError && !document.hidden && draw(), 1000);
