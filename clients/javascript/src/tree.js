// A Tree is an immutable map from keys to entries. It is a B-tree, so a changed copy shares all nodes but one path.

/** @import {Entry} from '../index.js' */

const WIDTH = 32;

// The children of a node are all entries or all nodes, in the order of `<`. Its key is that of its first entry.
class Node {
    /** @param {(Node | Entry)[]} children */
    constructor(children) {
        /** @type {string} */
        this.key = children[0]?.key ?? '';
        this.children = children;
    }
}

export class Tree {
    #root;

    /** @param {Node} root */
    constructor(root = new Node([]), size = 0) {
        this.#root = root;
        this.size = size;
    }

    /** It takes linear time if the entries are nearly sorted. @param {Entry[]} entries Their keys must differ. */
    static of(entries) {
        return new Tree(rootOf(nodesOf(entries.toSorted((one, other) => one.key < other.key ? -1 : 1))), entries.length);
    }

    /** @param {string} key */
    get(key) {
        /** @type {Node | Entry | undefined} */
        let found = this.#root;
        while (found instanceof Node) found = found.children[placeOf(found, key)];
        return found?.key === key ? found : undefined;
    }

    /** Returns a tree in which the key has this entry, or none. @param {string} key @param {Entry | null} entry */
    with(key, entry) {
        const size = this.size + (entry ? 1 : 0) - (this.get(key) ? 1 : 0);
        return new Tree(rootOf(changed(this.#root, key, entry)), size);
    }

    entries() {
        /** @type {Entry[]} */
        const all = [];
        /** @param {Node | Entry} item */
        const collect = (item) => {
            if (item instanceof Node) item.children.forEach(collect);
            else all.push(item);
        };
        collect(this.#root);
        return all;
    }
}

/** Returns the index of the last child that does not follow the key, or 0. @param {Node} node @param {string} key */
function placeOf({children}, key) {
    let low = 0;
    for (let high = children.length - 1; low < high;) {
        const middle = (low + high + 1) >> 1;
        if (children[middle].key <= key) low = middle;
        else high = middle - 1;
    }
    return low;
}

/**
 * Returns the nodes that replace this one. Small nodes are not merged, because they never make the tree deeper.
 * @param {Node} node @param {string} key @param {Entry | null} entry @returns {Node[]}
 */
function changed(node, key, entry) {
    const at = placeOf(node, key), child = node.children[at], added = entry ? [entry] : [];
    if (child instanceof Node) return nodesOf(node.children.toSpliced(at, 1, ...changed(child, key, entry)));
    return nodesOf(node.children.toSpliced(child && child.key < key ? at + 1 : at, child?.key === key ? 1 : 0, ...added));
}

/** Divides the children evenly among as few nodes as possible. @param {(Node | Entry)[]} children */
function nodesOf(children) {
    const count = Math.ceil(children.length / WIDTH), start = (/** @type {number} */ at) => Math.floor(at * children.length / count);
    if (count === 1) return [new Node(children)];
    return Array.from({length: count}, (_, at) => new Node(children.slice(start(at), start(at + 1))));
}

/** @param {Node[]} nodes @returns {Node} */
function rootOf(nodes) {
    if (nodes.length > 1) return rootOf(nodesOf(nodes));
    const [root = new Node([])] = nodes, [first] = root.children;
    return root.children.length === 1 && first instanceof Node ? rootOf([first]) : root;
}
