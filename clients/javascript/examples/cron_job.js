// usage: node cron_job.js [SECONDS]
// Runs a job once a day, on one of the machines that start it.

import {setTimeout as sleep} from 'node:timers/promises';

import {Gavel} from 'gavel-client';

const seconds = Number(process.argv[2] ?? 1);

// An outage rejects with Unavailable, so that the job fails visibly instead of being skipped everywhere.
const ran = await new Gavel().runOnce('jobs/nightly', {every: 24 * 3_600_000, timeout: 5000}, async (run) => {
    console.log(`running ${run.label}`);
    await sleep(seconds * 1000, undefined, {signal: run.signal});  // The work stops if the lock is lost.
});
console.log(ran ? 'done' : 'skipped');
