// The one worker that keeps all sessions of a page alive. Its timers run while the page is hidden or blocked.

import {keeper} from '../keeper.js';
import {basics} from './basics.js';

// The page's monotonic clock has another origin. Each message tells its time, and the quickest one comes
// closest. What remains makes a lease seem older to the page, never younger.
let ahead = -Infinity;

const obey = keeper({...basics, now: () => performance.now() + ahead},
                    (key, news) => globalThis.postMessage({key, news}));
globalThis.addEventListener('message', ({data: {now, key, order}}) => {
    ahead = Math.max(ahead, now - performance.now());
    if (order) obey(key, order);
});
globalThis.postMessage({isReady: true});
