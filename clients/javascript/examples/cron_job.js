// usage: node cron_job.js [SECONDS]
// Runs a job on only one of the machines that start it at the same time.

import {setTimeout as sleep} from 'node:timers/promises';

import {Gavel, LockTimeout} from 'gavel-client';

const seconds = Number(process.argv[2] ?? 1);

try {
    await new Gavel().lock('jobs/nightly', {timeout: 0}, async (lock) => {
        console.log('running');
        await sleep(seconds * 1000, undefined, {signal: lock.signal});  // The work stops if the lock is lost.
        console.log('done');
    });
} catch (error) {
    // An outage is a failure, because no other machine is known to run the job.
    if (!(error instanceof LockTimeout)) throw error;
    console.log('skipped');
}
