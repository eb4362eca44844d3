// A position is a revision and the history of the cluster to which it belongs, such as `57.c1a2b3c4`.

/** @param {string} position */
export function revisionOf(position) {
    return Number.parseInt(position, 10);
}

/** Returns the position of another revision in the same cluster history. @param {string} position @param {number} revision */
export function positionAt(position, revision) {
    return `${revision}.${position.split('.')[1]}`;
}
