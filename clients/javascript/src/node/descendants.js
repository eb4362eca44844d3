// This module ends the processes that the program has started, so that they do not work on without its lock. Only
// Linux shows the tree of processes in /proc.

import {channel} from 'node:diagnostics_channel';
import {readFileSync, readdirSync} from 'node:fs';

/** @import {ChildProcess} from 'node:child_process' */
/** @import {Child, Enclosing} from '../platform.js' */

const MOST_SCANS = 10;

// Node announces each ChildProcess here. A channel without a reference would be garbage collected.
const creations = channel('child_process');
/** @type {Set<() => void>} These kill the subprocesses of the blocks that have lost their locks and still run. */
const pendingKills = new Set();

/** Adds each new child to the blocks that start it. @param {Enclosing} enclosing */
export function trackChildren(enclosing) {
    creations.subscribe((message) => {
        const child = /** @type {{process: ChildProcess}} */ (message).process;
        for (const {loss: {children}} of enclosing.getStore() ?? []) {
            children.add(child);
            for (const event of ['exit', 'close']) child.once(event, () => children.delete(child));
        }
    });
    process.on('exit', () => pendingKills.forEach((kill) => kill()));
}

/**
 * Returns a function that kills the children and their descendants. An aborted signal ends only a child itself, so the
 * descendants are recorded now, while they can still be found.
 * @param {Set<Child>} children
 */
export function recordDescendants(children) {
    const pids = () => [...children].flatMap(({pid}) => pid ?? []);
    // The start time identifies a process, because its ID may be reused.
    const recorded = [...treesOf(pids())].map((pid) => ({pid, started: statusOf(pid)?.started}));
    const kill = () => {
        if (!pendingKills.delete(kill)) return;
        const remaining = recorded.filter(({pid, started}) => started && statusOf(pid)?.started === started);
        killTrees([...pids(), ...remaining.map(({pid}) => pid)]);
    };
    pendingKills.add(kill);
    return kill;
}

export function killDescendants() {
    killTrees([process.pid]);
}

/**
 * Spares this process. Each other is stopped first: one that is killed would leave the children that it has started
 * since the last scan without a parent, and they would not be found.
 * @param {number[]} roots
 */
function killTrees(roots) {
    for (const pid of treesOf(roots, (each) => send(each, 'SIGSTOP'))) send(pid, 'SIGKILL');
}

/** Returns the roots and their descendants. @param {number[]} roots @param {(pid: number) => void} onFound */
function treesOf(roots, onFound = () => {}) {
    const family = new Set(process.platform === 'linux' ? roots : []), outsiders = new Set();
    family.forEach((pid) => onFound(pid));
    for (let scans = 0, known = 0; scans < MOST_SCANS && known < family.size; scans++) {
        known = family.size;
        const parents = parentsExcept((pid) => family.has(pid) || outsiders.has(pid));
        // The loop also visits the processes that it adds.
        for (const member of family) {
            for (const [pid, parent] of parents) {
                if (parent !== member) continue;
                onFound(pid);
                family.add(pid);
            }
        }
        for (const pid of parents.keys()) outsiders.add(pid);
    }
    return family;
}

/** @param {(pid: number) => boolean} isKnown */
function parentsExcept(isKnown) {
    const pids = unlessFailed(() => readdirSync('/proc'))?.map(Number).filter((pid) => pid && !isKnown(pid)) ?? [];
    return new Map(pids.map((pid) => [pid, statusOf(pid)?.parent]));
}

/** @param {number} pid */
function statusOf(pid) {
    // The name of the command is in parentheses, and may contain any character.
    const text = unlessFailed(() => readFileSync(`/proc/${pid}/stat`, 'utf8'));
    const fields = text?.slice(text.lastIndexOf(')')).split(' ');
    return fields && {parent: Number(fields[2]), started: fields[20]};
}

/** @param {number} pid @param {NodeJS.Signals} signal */
function send(pid, signal) {
    if (pid !== process.pid) unlessFailed(() => process.kill(pid, signal));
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
