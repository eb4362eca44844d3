// usage: node compare_and_set.js
// Increments a counter without a lock, and without losing the increments of other clients.

import {Conflict, Gavel} from 'gavel-client';

const gavel = new Gavel();

for (;;) {
    const entry = await gavel.get('counter');
    const next = Number(entry?.json() ?? 0) + 1;
    try {
        await gavel.put('counter', next, {ifRevision: entry?.revision ?? 0});  // 0 means that the key must not exist.
        console.log(String(next));
        break;
    } catch (error) {
        if (!(error instanceof Conflict)) throw error;
    }
}
