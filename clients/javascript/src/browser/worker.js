// This worker keeps all sessions of a page alive. Its timers run while the page is hidden or blocked.

import {keeper} from '../keeper.js';
import {basics} from './basics.js';

// The page's monotonic clock has another origin. Each message carries the page's time, and the fastest message gives
// the best estimate. The remaining error makes a lease seem older to the page, never younger.
let ahead = -Infinity;

const handle = keeper({...basics, now: () => performance.now() + ahead},
                    (key, event) => globalThis.postMessage({key, event}));
globalThis.addEventListener('message', ({data: {now, key, order}}) => {
    ahead = Math.max(ahead, now - performance.now());
    if (order) handle(key, order);
});
globalThis.postMessage({isReady: true});
