// A position is a revision and the history of the cluster to which it belongs, such as `57.c1a2b3c4`.

/** Returns 0 for a time, an age or a tag, which only the cluster can resolve. @param {string} position */
export function revisionOf(position) {
    return Number(position.split('.')[0]) || 0;
}

/** Returns the position of another revision in the same cluster history. @param {string} position @param {number} revision */
export function positionAt(position, revision) {
    return `${revision}.${position.split('.')[1]}`;
}
