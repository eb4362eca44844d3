// This module ends a process whose work has outlived its lock.

import {writeSync} from 'node:fs';
import {createRequire} from 'node:module';

import {killDescendants} from './descendants.js';

const EXIT_LOCK_LOST = 122;

/** Used only on the main thread. @param {string} message */
export function exit(message) {
    report(message);
    killDescendants();
    process.exit(EXIT_LOCK_LOST);
}

/**
 * Ends the process from the keeper's thread, where process.exit() would end only that thread.
 * @param {string} message @param {number} patience After this time, the process is killed.
 */
export function kill(message, patience) {
    report(message);
    // The second round finds a child that the program has started meanwhile, and that it may be blocked on.
    for (const step of [interruptMainThread, () => {}]) {
        killDescendants();
        step();
        Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, patience / 2);
    }
    process.kill(process.pid, 'SIGKILL');
}

// The inspector interrupts JavaScript that never yields. It opens no port for this.
function interruptMainThread() {
    try {
        const {Session} = createRequire(import.meta.url)('node:inspector'), session = new Session();
        session.connectToMainThread();
        session.post('Runtime.evaluate', {expression: `process.exit(${EXIT_LOCK_LOST})`});
        session.disconnect();
    } catch { /* Node may be built or started without an inspector. */ }
}

/** The stream process.stderr needs the main thread's event loop. @param {string} message */
function report(message) {
    try {
        writeSync(2, `gavel: ${message}\n`);
    } catch { /* Standard error may be closed or full. */ }
}
