// The view at #/new/FOLDER/ asks for the name of a new key, and then opens the editor for it.

import {asProblem, orNull} from './api.js';
import {h} from './dom.js';
import {beginDraft} from './editor.js';
import {breadcrumb, link, missingPermission, title} from './parts.js';
import {hrefTo} from './places.js';
import {isAllowed} from './pulse.js';
import {redraw} from './signals.js';
import {readValue} from './value.js';

/** @import {Child, Place, View} from './shapes.js' */

/** @type {WeakMap<Place, HTMLElement>} */
const rejections = new WeakMap();

/** Returns why the key cannot be created, or null. The member validates the name. @param {string} key @returns {Promise<Child>} */
async function obstacleTo(key) {
    try {
        if (await readValue(key).catch(orNull(404))) return [link('config', key), ' already exists.'];
        return await isAllowed('config', 'write', key) ? null : missingPermission('write', 'this key');
    } catch (error) {
        return asProblem(error).description;
    }
}

/** @param {Place} place @param {HTMLFormElement} form */
async function submit(place, form) {
    const key = String(new FormData(form).get('key')).trim();
    const obstacle = await obstacleTo(key);
    if (!form.isConnected) return;
    if (obstacle) {
        rejections.set(place, h('p', null, obstacle));
        return void redraw();
    }
    beginDraft(key, null);
    location.hash = hrefTo('config', key);
}

/** @type {View<object>} */
export const newKeyView = {
    title: () => 'New key',
    watches: () => ({}),
    load: async () => ({}),
    draw(place) {
        const onsubmit = (/** @type {Event} */ event) => {
            event.preventDefault();
            submit(place, /** @type {HTMLFormElement} */ (event.target));
        };
        return [breadcrumb('config', 'Configuration'), title('New key'),
            h('form', {class: 'filter', 'data-key': `new ${place.name}`, onsubmit}, h('label', {for: 'key'}, 'Name'),
                h('input', {id: 'key', name: 'key', value: place.name, required: true, autocomplete: 'off', spellcheck: 'false', autocapitalize: 'off'}),
                h('button', {class: 'main'}, 'Continue')),
            h('p', {class: 'quiet'}, 'Slashes separate folders, as in app/db/host. You enter the value next.'),
            h('div', {class: 'error', role: 'alert'}, rejections.get(place)?.cloneNode(true))];
    },
};
