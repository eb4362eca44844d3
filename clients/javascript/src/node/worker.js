// This thread keeps all sessions of a process alive.

import {parentPort} from 'node:worker_threads';

import {keeper} from '../keeper.js';
import {basics} from './basics.js';

const handle = keeper(basics, (key, event) => parentPort?.postMessage({key, event}));
parentPort?.on('message', ({key, order}) => handle(key, order));
parentPort?.postMessage({isReady: true});
