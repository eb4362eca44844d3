// The page's elements. What users wrote becomes a text node or an attribute's value, never markup.

/** @import {Child} from './shapes.js' */

const handlers = /** @type {const} */ (['onclick', 'oninput', 'onsubmit', 'onkeydown']);

// They show nothing, or turn the text around them, so one name could pass for another.
const unseen = /((?![\t\n])[\p{Cc}\p{Cf}\p{Zl}\p{Zp}\p{Default_Ignorable_Code_Point}])/u;
const markedMax = 1000;

/** @param {string} character */
const codePoint = (character) => `U+${character.codePointAt(0)?.toString(16).toUpperCase().padStart(4, '0')}`;

/** For titles and announcements. @param {string} text */
export const spelled = (text) => text.split(unseen).map((part, i) => i % 2 ? `‹${codePoint(part)}›` : part).join('');

/** @param {string} text */
export const hasUnseen = (text) => unseen.test(text);

/** @param {string} text @returns {Node[]} */
function textNodes(text) {
    const parts = text.split(unseen);
    if (parts.length > markedMax) return [new Text(spelled(text))];
    return parts.map((part, i) => i % 2 ? h('span', {class: 'control'}, codePoint(part)) : new Text(part));
}

/**
 * A child that is left out keeps its place, so `morph` does not take its neighbours for each other.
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
        // A handler that gives false would cancel its event.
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

/** @param {Node} old @param {Node} fresh */
function morph(old, fresh) {
    if (!(old instanceof HTMLElement && fresh instanceof HTMLElement)) {
        if (old.nodeValue !== fresh.nodeValue) old.nodeValue = fresh.nodeValue;
        return;
    }
    for (const name of handlers) Object.assign(old, {[name]: fresh[name]});
    for (const name of old.getAttributeNames()) if (!fresh.hasAttribute(name)) old.removeAttribute(name);
    for (const {name, value} of fresh.attributes) {
        if (old.getAttribute(name) === value) continue;
        old.setAttribute(name, value);
        if (name === 'value' && old instanceof HTMLInputElement && old !== document.activeElement) old.value = value;
    }
    if (old.tagName !== 'TEXTAREA') morphNodes(old, [...fresh.childNodes]);
}

/** @param {HTMLElement} parent @param {Node[]} wanted */
function morphNodes(parent, wanted) {
    const wantedKeys = new Set(wanted.map(keyOf));
    const keyed = new Map([...parent.children].map((child) => [keyOf(child), child]));
    let at = parent.firstChild;
    for (const fresh of wanted) {
        const key = keyOf(fresh);
        const known = key === undefined ? undefined : keyed.get(key);
        if (known && known !== at) at = parent.insertBefore(known, at);
        const old = at;
        if (old && old.nodeName === fresh.nodeName && keyOf(old) === key) {
            morph(old, fresh);
            at = old.nextSibling;
        } else if (old && (keyOf(old) === undefined || !wantedKeys.has(keyOf(old)))) {
            at = old.nextSibling;
            old.replaceWith(fresh);
        } else {
            parent.insertBefore(fresh, at);
        }
    }
    while (at) {
        const next = at.nextSibling;
        at.remove();
        at = next;
    }
}

/**
 * Makes the children look like these by the smallest changes, so focus, selection, scrolling and what
 * was typed stay. Rows are told apart by data-key.
 * @param {HTMLElement} parent @param {Child} children
 */
export const show = (parent, children) => morphNodes(parent, nodesOf(children));
