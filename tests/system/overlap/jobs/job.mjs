// This is the job of the JavaScript library. ../journal.py describes what it records.

import {appendFileSync, existsSync} from 'node:fs';
import {setTimeout as pause} from 'node:timers/promises';

import {Gavel} from '../../../../clients/javascript/src/node/index.js';

const {JOB, JOURNAL, LOCK, WORK} = process.env;
const record = (event) => appendFileSync(JOURNAL, `${Date.now() / 1000} ${JOB} ${event}\n`);

const gavel = new Gavel();
await gavel.lock(LOCK, async (lock) => {
    record(`begin ${lock.token}`);
    while (existsSync(WORK)) {
        record('work');
        await pause(200);
    }
    record(`wrote ${await gavel.put(LOCK, String(lock.token), {guard: lock})}`);
});
