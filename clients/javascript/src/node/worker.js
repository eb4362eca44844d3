// The one thread that keeps all sessions of a process alive.

import {parentPort} from 'node:worker_threads';

import {keeper} from '../keeper.js';
import {basics} from './basics.js';

const obey = keeper(basics, (key, news) => parentPort?.postMessage({key, news}));
parentPort?.on('message', ({key, order}) => obey(key, order));
parentPort?.postMessage({isReady: true});
