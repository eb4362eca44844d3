// usage: node election.js NAME
// Campaigns for leadership, and hands it over at SIGTERM.

import {setTimeout as sleep} from 'node:timers/promises';

import {Gavel, LockLost, Unavailable} from 'gavel-client';

const name = process.argv[2];
const gavel = new Gavel({sessionName: name});
const stopping = new AbortController();
process.on('SIGTERM', () => stopping.abort());

while (!stopping.signal.aborted) {
    try {
        await gavel.lead('service/leader', name, {signal: stopping.signal}, async (leadership) => {
            console.log('leading');
            while (!stopping.signal.aborted) {
                leadership.check();
                await sleep(100);  // One step of the leader's work.
            }
        });
        console.log('resigned');
    } catch (error) {
        if (!(error instanceof LockLost || error instanceof Unavailable || error === stopping.signal.reason)) throw error;
    }
}
