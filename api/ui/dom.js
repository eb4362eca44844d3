// This module builds and updates the DOM. User input becomes a text node or an attribute value, never markup.

/** @import {Child} from './shapes.js' */

const handlers = /** @type {const} */ (['onclick', 'oninput', 'onsubmit', 'onkeydown']);

// These characters are invisible or change the text direction, so one name could be mistaken for another.
const invisible = /((?![\t\n])[\p{Cc}\p{Cf}\p{Zl}\p{Zp}\p{Default_Ignorable_Code_Point}])/u;
const markedMax = 1000;

/** @param {string} character */
const codePoint = (character) => `U+${character.codePointAt(0)?.toString(16).toUpperCase().padStart(4, '0')}`;

/** Replaces invisible characters with their code points, for titles and announcements. @param {string} text */
export const escapeInvisible = (text) => text.split(invisible).map((part, i) => i % 2 ? `‹${codePoint(part)}›` : part).join('');

/** @param {string} text */
export const hasInvisible = (text) => invisible.test(text);

/** @param {string} text @returns {Node[]} */
function textNodes(text) {
    const parts = text.split(invisible);
    if (parts.length > markedMax) return [new Text(escapeInvisible(text))];
    return parts.map((part, i) => i % 2 ? h('span', {class: 'control'}, codePoint(part)) : new Text(part));
}

/**
 * An omitted child becomes an empty text node, so that `morph` does not confuse its neighbours.
 * @param {Child} child @returns {Node[]}
 */
function nodesOf(child) {
    if (Array.isArray(child)) return child.flatMap(nodesOf);
    if (child instanceof Node) return [child];
    return textNodes(child || child === 0 ? String(child) : '');
}

/**
 * @param {string} tag
 * @param {Record<string, string | number | boolean | undefined | ((event: any) => unknown)> | null} [attributes]
 * @param {Child[]} children
 */
export function h(tag, attributes, ...children) {
    const node = document.createElement(tag);
    for (const [name, value] of Object.entries(attributes ?? {})) {
        // A handler that returns false would cancel its event.
        if (typeof value === 'function') Object.assign(node, {[name]: (/** @type {Event} */ event) => void value(event)});
        else if (value !== undefined && value !== false) node.setAttribute(name, value === true ? '' : String(value));
    }
    for (const child of nodesOf(children)) node.append(child);
    return node;
}

/** @param {string} id */
export const byId = (id) => /** @type {HTMLElement} */ (document.getElementById(id));

/** @param {Node} node */
const keyOf = (node) => node instanceof HTMLElement ? node.dataset.key : undefined;

/** @param {Node} old @param {Node} updated */
function morph(old, updated) {
    if (!(old instanceof HTMLElement && updated instanceof HTMLElement)) {
        if (old.nodeValue !== updated.nodeValue) old.nodeValue = updated.nodeValue;
        return;
    }
    for (const name of handlers) Object.assign(old, {[name]: updated[name]});
    for (const name of old.getAttributeNames()) if (!updated.hasAttribute(name)) old.removeAttribute(name);
    for (const {name, value} of updated.attributes) {
        if (old.getAttribute(name) === value) continue;
        old.setAttribute(name, value);
        if (name === 'value' && old instanceof HTMLInputElement && old !== document.activeElement) old.value = value;
    }
    if (old.tagName !== 'TEXTAREA') morphNodes(old, [...updated.childNodes]);
}

/** @param {HTMLElement} parent @param {Node[]} wanted */
function morphNodes(parent, wanted) {
    const wantedKeys = new Set(wanted.map(keyOf));
    const keyed = new Map([...parent.children].map((child) => [keyOf(child), child]));
    let at = parent.firstChild;
    for (const updated of wanted) {
        const key = keyOf(updated);
        const known = key === undefined ? undefined : keyed.get(key);
        if (known && known !== at) at = parent.insertBefore(known, at);
        const old = at;
        if (old && old.nodeName === updated.nodeName && keyOf(old) === key) {
            morph(old, updated);
            at = old.nextSibling;
        } else if (old && (keyOf(old) === undefined || !wantedKeys.has(keyOf(old)))) {
            at = old.nextSibling;
            old.replaceWith(updated);
        } else {
            parent.insertBefore(updated, at);
        }
    }
    while (at) {
        const next = at.nextSibling;
        at.remove();
        at = next;
    }
}

/**
 * Updates the children with minimal changes, which preserves focus, selection, scroll position and typed
 * text. Rows are identified by data-key.
 * @param {HTMLElement} parent @param {Child} children
 */
export const patchChildren = (parent, children) => morphNodes(parent, nodesOf(children));
