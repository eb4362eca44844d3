// How a view reaches the loop that draws it, and those who listen.

import {byId, spelled} from './dom.js';

/** @import {Child} from './shapes.js' */

export const signals = new EventTarget();

export const redraw = () => signals.dispatchEvent(new Event('redraw'));
export const reload = () => signals.dispatchEvent(new Event('reload'));

// A row that is missing may now be hidden and not gone, so lists begin anew.
export const rightsMayHaveChanged = () => signals.dispatchEvent(new Event('rights'));

/** An act is over. @param {Child} words */
export const done = (words) => signals.dispatchEvent(new CustomEvent('done', {detail: words}));

/** Only news is announced, never a time that ticks. @param {string} text */
export const announce = (text) => { byId('said').textContent = spelled(text); };

export const focusHeading = () => byId('main').querySelector('h1')?.focus({preventScroll: true});
