// This module ends the processes that the program has started, so that they do not work on without its lock. Only
// Linux shows the tree of processes in /proc.

import {channel} from 'node:diagnostics_channel';
import {errorMonitor} from 'node:events';
import {readFileSync, readdirSync, readlinkSync} from 'node:fs';

/** @import {ChildProcess} from 'node:child_process' */
/** @import {LossMonitor} from '../loss.js' */
/** @import {Child, Enclosing} from '../platform.js' */

const MOST_SCANS = 10;

// Node announces each ChildProcess here. A channel without a reference would be garbage collected.
const creations = channel('child_process');
/** @type {Set<() => void>} These kill the subprocesses of the blocks that have lost their locks and still run. */
const pendingKills = new Set();
/** @type {Set<LossMonitor>} The blocks of these have running subprocesses, which must not outlive the program. */
const guarded = new Set();

/** Adds each new child to the blocks that start it. @param {Enclosing} enclosing */
export function trackChildren(enclosing) {
    creations.subscribe((message) => {
        const losses = enclosing.getStore()?.map(({loss}) => loss).filter((loss) => loss.mayExit()) ?? [];
        if (losses.length === 0 || process.platform !== 'linux') return;
        const running = /** @type {{process: ChildProcess}} */ (message).process;
        /** @type {Child} */
        const child = {running, pipes: []};
        for (const loss of losses) {
            loss.children.add(child);
            guarded.add(loss);
        }
        updateSignalListeners();
        // An inherited stream is shared with unrelated processes, and the child may have moved it to any descriptor.
        running.once('spawn', () => child.pipes = running.stdio.every(Boolean) ? pipesOf(Number(running.pid)) : []);
        const forget = () => {
            child.running = undefined;
            if (!running.killed || child.pipes.length === 0) losses.forEach(({children}) => children.delete(child));
            releaseSignalListeners();
        };
        // A child reports an aborted signal as an error, which would end a program that handles the block's own.
        running.on(errorMonitor, ({cause}) => {
            if (losses.some((loss) => loss.isAbortOfFailure(cause))) running.once('error', () => {});
        });
        running.once('exit', forget).once('close', forget);
    });
    process.on('exit', () => pendingKills.forEach((kill) => kill()));
}

// Node drops a pending signal with its last listener, so the event loop must first poll once more.
export function releaseSignalListeners() {
    setImmediate(() => setImmediate(updateSignalListeners));
}

// A listener delays a signal while the event loop is blocked, so it exists only while it is needed.
function updateSignalListeners() {
    for (const loss of guarded) {
        if (!loss.mayExit() || !loss.children.values().some(({running}) => running)) guarded.delete(loss);
    }
    for (const signal of /** @type {const} */ (['SIGTERM', 'SIGHUP'])) {
        if (guarded.size === 0) process.off(signal, onSignal);
        // Other listeners must not see this one, because some end the process only if they are alone.
        else if (!process.listeners(signal).includes(onSignal)) process.prependOnceListener(signal, onSignal);
    }
}

/** @param {NodeJS.Signals} signal */
function onSignal(signal) {
    if (process.listenerCount(signal) > 0) {
        releaseSignalListeners();
        return;
    }
    pendingKills.forEach((kill) => kill());
    killTrees(rootsOf([...guarded].flatMap(({children}) => [...children])));
    process.kill(process.pid, signal);
}

/**
 * Returns a function that kills the children and their descendants. An aborted signal ends only a child itself, so the
 * descendants are recorded now, while they can still be found.
 * @param {Set<Child>} children @param {boolean} sparesUnsignalled It selects only children that Node has signalled.
 */
export function recordDescendants(children, sparesUnsignalled = false) {
    // The start time identifies a process, because its ID may be reused.
    const recorded = [...treesOf(pidsOf([...children]))].map(([pid, root]) => ({pid, root, started: statusOf(pid)?.started}));
    const kill = () => {
        if (!pendingKills.delete(kill)) return;
        const spared = [...children].filter(({running}) => sparesUnsignalled && running && !running.killed);
        const sparedPids = pidsOf(spared);
        const remaining = recorded.filter(({pid, root, started}) =>
            !sparedPids.includes(root) && started && statusOf(pid)?.started === started);
        killTrees([...rootsOf([...children.difference(new Set(spared))]), ...remaining.map(({pid}) => pid)]);
    };
    pendingKills.add(kill);
    return kill;
}

/** @param {Child[]} children */
function pidsOf(children) {
    return children.flatMap(({running}) => running?.pid ?? []);
}

/**
 * Returns the running children, and the orphans of those that Node has killed, as it does after a timeout. An orphan
 * is recognised by the pipes that it has inherited.
 * @param {Child[]} children
 */
function rootsOf(children) {
    const pipes = new Set(children.flatMap((child) => child.running?.killed === false ? [] : child.pipes));
    const orphans = pipes.size > 0 ? allPids().filter((pid) => pipesOf(pid).some((pipe) => pipes.has(pipe))) : [];
    return [...pidsOf(children), ...orphans];
}

/** Node's pipes are socket pairs, and each end has a unique name. @param {number} pid */
function pipesOf(pid) {
    return [0, 1, 2].map((fd) => unlessFailed(() => readlinkSync(`/proc/${pid}/fd/${fd}`)) ?? '')
        .filter((name) => name.startsWith('socket:'));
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
    for (const pid of treesOf(roots, (each) => send(each, 'SIGSTOP')).keys()) send(pid, 'SIGKILL');
}

/** Maps the roots and their descendants to their roots. @param {number[]} roots @param {(pid: number) => void} onFound */
function treesOf(roots, onFound = () => {}) {
    const family = new Map(process.platform === 'linux' ? roots.map((pid) => [pid, pid]) : []), outsiders = new Set();
    family.forEach((pid) => onFound(pid));
    for (let scans = 0, known = 0; scans < MOST_SCANS && known < family.size; scans++) {
        known = family.size;
        const parents = parentsExcept((pid) => family.has(pid) || outsiders.has(pid));
        // The loop also visits the processes that it adds.
        for (const [member, root] of family) {
            for (const [pid, parent] of parents) {
                if (parent !== member) continue;
                onFound(pid);
                family.set(pid, root);
            }
        }
        for (const pid of parents.keys()) outsiders.add(pid);
    }
    return family;
}

/** @param {(pid: number) => boolean} isKnown */
function parentsExcept(isKnown) {
    return new Map(allPids().filter((pid) => !isKnown(pid)).map((pid) => [pid, statusOf(pid)?.parent]));
}

function allPids() {
    return unlessFailed(() => readdirSync('/proc'))?.map(Number).filter(Boolean) ?? [];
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
