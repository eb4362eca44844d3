// This module has helpers for timers and abort signals.

/** @typedef {ReturnType<typeof setTimeout>} Timer */

/**
 * setTimeout would fire at once for more than 24 days.
 * @param {number} ms @param {() => void} work
 */
export function after(ms, work) {
    return setTimeout(work, Math.min(Math.max(Math.ceil(ms), 0), 2 ** 31 - 1));
}

/**
 * Works like after(), but does not keep Node running.
 * @param {number} ms @param {() => void} work
 */
export function afterUnref(ms, work) {
    const timer = after(ms, work);
    timer.unref?.();
    return timer;
}

/** @type {WeakMap<AbortSignal, Set<() => void>>} */
const listeners = new WeakMap();

/**
 * A signal gets one listener however many calls share it, because Node warns about more than ten.
 * @param {AbortSignal | undefined} signal @param {() => void} listener
 * @returns {() => void} It removes the listener.
 */
export function onAbort(signal, listener) {
    if (signal?.aborted) listener();
    if (!signal || signal.aborted) return () => {};
    const all = listeners.get(signal) ?? new Set();
    if (!listeners.has(signal)) {
        listeners.set(signal, all);
        signal.addEventListener('abort', () => all.forEach((each) => each()), {once: true});
    }
    all.add(listener);
    return () => all.delete(listener);
}

/**
 * @template T
 * @param {Promise<T>} promise @param {AbortSignal} [signal]
 * @returns {Promise<T>}
 */
export function unlessAborted(promise, signal) {
    return new Promise((resolve, reject) => {
        const forget = onAbort(signal, () => reject(signal?.reason));
        promise.then(resolve, reject).finally(forget);
    });
}

/**
 * Runs work with a signal that is aborted after this time.
 * @template T
 * @param {number} ms @param {(deadline: AbortSignal) => Promise<T>} work
 */
export async function withDeadline(ms, work) {
    const deadline = new AbortController(), timer = after(ms, () => deadline.abort());
    try {
        return await work(deadline.signal);
    } finally {
        clearTimeout(timer);
    }
}

/**
 * Runs work with a signal that is aborted with either of these.
 * @template T
 * @param {AbortSignal | undefined} one @param {AbortSignal} other @param {(either: AbortSignal) => Promise<T>} work
 */
export async function withEither(one, other, work) {
    const either = new AbortController(), forget = [one, other].map((each) => onAbort(each, () => either.abort(each?.reason)));
    try {
        return await work(either.signal);
    } finally {
        forget.forEach((each) => each());
    }
}

/** @param {number} ms @param {AbortSignal} [signal] @returns {Promise<void>} */
export function pause(ms, signal, startTimer = after) {
    return new Promise((resolve, reject) => {
        const timer = startTimer(ms, () => {
            forget();
            resolve();
        });
        const forget = onAbort(signal, () => {
            clearTimeout(timer);
            reject(signal?.reason);
        });
    });
}
