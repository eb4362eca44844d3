// This module calls the program's callbacks.

/**
 * Returns a function that calls the callback after its earlier calls have settled. A failure is only a warning.
 * @template {unknown[]} Arguments
 * @param {(message: string) => void} warn @param {string} name @param {(...given: Arguments) => unknown} [callback]
 * @returns {(...given: Arguments) => Promise<void> | undefined} It returns a promise while calls are unsettled.
 */
export function inOrder(warn, name, callback) {
    /** @type {Promise<void> | undefined} */
    let latest;
    const report = (/** @type {any} */ error) => warn(`${name} failed: ${error?.stack ?? error}`);
    const call = (/** @type {Arguments} */ given) => {
        try {
            const result = /** @type {any} */ (callback?.(...given));
            if (typeof result?.then === 'function') return Promise.resolve(result).catch(report);
        } catch (error) {
            report(error);
        }
        return undefined;
    };
    return (...given) => {
        const settled = (latest ? latest.then(() => call(given)) : call(given))?.then(() => {
            if (latest === settled) latest = undefined;
        });
        return latest = settled ?? latest;
    };
}
