// This module has the editor's text area, which validates JSON while the user types.

import {byId, h} from './dom.js';
import {isJsonType, jsonErrorIn} from './json.js';
import {redraw} from './signals.js';

/** @typedef {{type: string, typed: string}} Input */

/** Returns null if the text is valid for its content type. @param {Input} input */
export const syntaxErrorIn = ({type, typed}) => isJsonType(type) ? jsonErrorIn(typed) : null;

/** @param {number} offset */
function moveCursorTo(offset) {
    const area = /** @type {HTMLTextAreaElement} */ (byId('text'));
    area.setSelectionRange(offset, offset);
    area.focus();
}

/** @param {Input} input This receives the typed text. @param {string} label @param {number} lines */
export function valueInput(input, label, lines) {
    const error = syntaxErrorIn(input);
    const oninput = (/** @type {{target: HTMLTextAreaElement}} */ {target}) => {
        input.typed = target.value;
        redraw();
    };
    const area = h('textarea', {id: 'text', spellcheck: 'false', autocapitalize: 'off', rows: Math.min(24, Math.max(8, lines + 1)),
        'aria-invalid': Boolean(error) && 'true', 'aria-describedby': 'syntax', oninput});
    area.textContent = input.typed;
    const isWrong = error && input.typed !== '';
    return [h('label', {for: 'text'}, label), area, h('p', {class: 'syntax'},
        h('span', {id: 'syntax', role: 'status', class: isWrong ? 'error' : 'quiet'}, isWrong ? `Invalid JSON at line ${error.line}, column ${error.column}: ${error.message}. `
            : error ? 'Enter a JSON value.' : isJsonType(input.type) && 'Valid JSON.'),
        isWrong && h('button', {class: 'plain', onclick: () => moveCursorTo(error.offset)}, 'Go to error'))];
}
