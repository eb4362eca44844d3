// Views use these signals to reach the main loop and screen readers.

import {byId, escapeInvisible} from './dom.js';

/** @import {Child} from './shapes.js' */

export const signals = new EventTarget();

export const redraw = () => signals.dispatchEvent(new Event('redraw'));
export const reload = () => signals.dispatchEvent(new Event('reload'));

/** Reloads the view, and shows the new rows without waiting for a click. */
export const refresh = () => signals.dispatchEvent(new Event('refresh'));

// A missing row may now be hidden rather than deleted, so all lists are reset.
export const rightsMayHaveChanged = () => signals.dispatchEvent(new Event('rights'));

// The result of the previous action must not be taken for that of the next one.
export const clearOutcome = () => signals.dispatchEvent(new Event('begin'));

/**
 * Reports that an action has finished.
 * @param {Child} message @param {(data: any) => boolean} [isCurrent] The message is removed once this returns false for the view's data.
 */
export const reportOutcome = (message, isCurrent) => signals.dispatchEvent(new CustomEvent('done', {detail: {message, isCurrent}}));

/** Announces a change to screen readers. Running times are never announced. @param {string} text */
export const announce = (text) => { byId('said').textContent = escapeInvisible(text); };

export const focusHeading = () => byId('main').querySelector('h1')?.focus({preventScroll: true});
