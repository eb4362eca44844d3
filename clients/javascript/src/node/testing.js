// This module implements the test fixture. testing.d.ts describes it.

import {spawn} from 'node:child_process';
import {randomUUID} from 'node:crypto';
import {once} from 'node:events';
import {closeSync, mkdtempSync, openSync, readFileSync, rmSync} from 'node:fs';
import {createServer} from 'node:net';
import {tmpdir} from 'node:os';
import {join} from 'node:path';

import {Members, Request} from '../members.js';
import {parseEndpoints} from '../endpoints.js';
import {pause} from '../waiting.js';
import {basics} from './basics.js';
import {Gavel} from './index.js';

/** @import {AddressInfo} from 'node:net' */
/** @import {ClientOptions} from '../../index.js' */

const STARTING = 30_000;
// Another process may take a free port before the member binds it.
const STARTS = 3;
// The last three come from a systemd unit that runs the tests.
const IGNORED_VARIABLES = /^(GAVELD?_.*|CONFIGURATION_DIRECTORY|RUNTIME_DIRECTORY|NOTIFY_SOCKET)$/;

/** @type {Set<Member>} */
const running = new Set();
process.on('exit', () => running.forEach((member) => member.discard()));

export async function startMember() {
    for (let starts = 1; ; starts++) {
        const member = new Member(await freePorts(2));
        try {
            await member.waitUntilWritable();
            return member;
        } catch (error) {
            const mayRetry = member.hasExited && starts < STARTS;
            await member.stop();
            if (!mayRetry) throw error;
        }
    }
}

class Member {
    hasExited = false;
    #name = `test-${randomUUID()}`;
    #folder = mkdtempSync(join(tmpdir(), 'gavel-'));
    #process;
    /** @type {Promise<string>} */
    #ended;

    /** @param {number[]} ports */
    constructor([port, peerPort]) {
        const program = process.env.GAVELD || 'gaveld', log = openSync(join(this.#folder, 'log'), 'w');
        const env = Object.fromEntries(Object.entries(process.env).filter(([name]) => !IGNORED_VARIABLES.test(name)));
        const flags = [`--name=${this.#name}`, `--data-dir=${join(this.#folder, 'data')}`,
                       `--listen=127.0.0.1:${port}`, `--peer-listen=127.0.0.1:${peerPort}`];
        this.#process = spawn(program, flags, {env, stdio: ['ignore', log, log]});
        this.#process.unref();
        closeSync(log);
        this.#ended = once(this.#process, 'exit').then(
            ([code, signal]) => `${program} exited with ${code ?? signal}`,
            (error) => `cannot run ${program}; install it, or set GAVELD to its path: ${error.message}`,
        ).finally(() => this.hasExited = true);
        this.endpoint = `http://127.0.0.1:${port}`;
        this.pid = this.#process.pid ?? 0;
        running.add(this);
    }

    /** @param {ClientOptions} options */
    client(options = {}) {
        return new Gavel({endpoints: this.endpoint, ...options}, {});
    }

    async stop() {
        this.#process.ref();
        this.#process.kill('SIGKILL');
        await this.#ended;
        this.discard();
    }

    discard() {
        running.delete(this);
        this.#process.kill('SIGKILL');
        rmSync(this.#folder, {recursive: true, force: true, maxRetries: 3});
    }

    async waitUntilWritable() {
        const settings = {endpoints: parseEndpoints(this.endpoint, 'http', false)};
        const members = new Members(settings, basics.transport(settings));
        const send = (/** @type {string} */ target) => members.attempt(new Request('GET', target), 1000);
        try {
            for (const end = performance.now() + STARTING; !this.hasExited && performance.now() < end; await pause(20)) {
                try {
                    // The name shows that no other member has taken the port. A linearizable read needs a leader.
                    if ((await send('/v1/status')).json().name !== this.#name) continue;
                    await send('/v1/config?prefix=&limit=1');
                    return;
                } catch { /* The member is still starting. */ }
            }
        } finally {
            members.close();
        }
        const why = this.hasExited ? await this.#ended : `gaveld did not become writable within ${STARTING} ms`;
        throw new Error(`${why}\n${readFileSync(join(this.#folder, 'log'), 'utf8')}`.trim());
    }
}

/** @param {number} count */
async function freePorts(count) {
    const servers = Array.from({length: count}, () => createServer().listen(0, '127.0.0.1'));
    await Promise.all(servers.map((server) => once(server, 'listening')));
    const ports = servers.map((server) => /** @type {AddressInfo} */ (server.address()).port);
    await Promise.all(servers.map((server) => once(server.close(), 'close')));
    return ports;
}
