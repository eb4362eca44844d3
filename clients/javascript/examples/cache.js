// usage: node cache.js [FILE]
// Follows the configuration under app/. With FILE, it also starts while the cluster is down.

import {Gavel} from 'gavel-client';

const config = await new Gavel().cache('app/', {
    file: process.argv[2],
    onChange(changes) {
        for (const {key, entry} of changes) console.log(entry ? `${key} = ${entry.text()}` : `${key} deleted`);
    },
    onState: (state) => console.log(`state: ${state}`),
});
process.on('SIGTERM', () => config.close());
console.log(`loaded ${config.snapshot().size} keys`);
if (config.state !== 'ready') console.log(`state: ${config.state}`);
