// This module ends the processes that the program has started, so that they do not work on without its lock.

import {readFileSync, readdirSync} from 'node:fs';

const MOST_SCANS = 10;

// Only Linux shows the tree of processes in /proc. Each process is stopped first: one that is killed would leave the
// children that it has started since the last scan without a parent, and they would not be found.
export function killDescendants() {
    if (process.platform !== 'linux') return;
    const family = new Set([process.pid]), outsiders = new Set();
    for (let scans = 0, known = 0; scans < MOST_SCANS && known < family.size; scans++) {
        known = family.size;
        const parents = parentsExcept((pid) => family.has(pid) || outsiders.has(pid));
        // The loop also visits the processes that it adds.
        for (const member of family) {
            for (const [pid, parent] of parents) {
                if (parent !== member) continue;
                send(pid, 'SIGSTOP');
                family.add(pid);
            }
        }
        for (const pid of parents.keys()) outsiders.add(pid);
    }
    family.delete(process.pid);
    for (const pid of family) send(pid, 'SIGKILL');
}

/** @param {(pid: number) => boolean} isKnown */
function parentsExcept(isKnown) {
    /** @type {Map<number, number>} */
    const parents = new Map();
    for (const pid of unlessFailed(() => readdirSync('/proc'))?.map(Number) ?? []) {
        if (!pid || isKnown(pid)) continue;
        // The name of the command is in parentheses, and may contain any character. The state and the parent follow it.
        const status = unlessFailed(() => readFileSync(`/proc/${pid}/stat`, 'utf8'));
        if (status) parents.set(pid, Number(status.slice(status.lastIndexOf(')')).split(' ')[2]));
    }
    return parents;
}

/** @param {number} pid @param {NodeJS.Signals} signal */
function send(pid, signal) {
    unlessFailed(() => process.kill(pid, signal));
}

/**
 * A process may have exited or belong to another user, and /proc may not be mounted.
 * @template T
 * @param {() => T} work
 */
function unlessFailed(work) {
    try {
        return work();
    } catch {
        return undefined;
    }
}
