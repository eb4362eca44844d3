// usage: node drive.mjs GAVEL [--seed N] [--requests N] [--verbose]
//
// Starts three members by `GAVEL playground`, makes requests from docs/openapi.yaml,
// and compares each answer with it. Prints what differs, with a command to send it again, and the
// operations and the events that were never had; exits 1 if there is any of these.
import {revokedStream, switchOn} from './access.mjs';
import {cluster} from './cluster.mjs';
import {Chance} from './chance.mjs';
import {Document} from './document.mjs';
import {asCurl, call} from './http.mjs';
import {Judge, comeAgain, problem} from './judge.mjs';
import {limits} from './limits.mjs';
import {Memory} from './memory.mjs';
import {Requests, targetOf} from './requests.mjs';
import {jobs} from './unsaid.mjs';

const [gavel, ...options] = process.argv.slice(2);
const option = (name, otherwise) => {
    const at = options.indexOf(name);
    return at < 0 ? otherwise : Number(options[at + 1]);
};
const seed = option('--seed', 1);
const wanted = option('--requests', 3000);
const verbose = options.includes('--verbose');

const members = await cluster(gavel);
const findings = new Map();
const statuses = new Map();
let events = new Map();
let unseen = [];
try {
    await drive();
    await members.allLive();
} finally {
    await members.stop();
}
process.exitCode = report() ? 0 : 1;

async function drive() {
    const document = Document.read();
    const memory = new Memory(document);
    const chance = new Chance(seed);
    const requests = new Requests(document, memory, chance);
    const judge = new Judge(document);
    events = judge.kinds;
    const operations = document.operations();
    for (const {id} of operations) statuses.set(id, new Map());
    const watches = ['watch', 'streamEvents'].map(name => operations.find(({id}) => id === name));
    const [watch] = watches;
    // Random deletes seldom meet a key. Here no schema or quota is in the way yet.
    for (const method of ['PUT', 'DELETE']) {
        const answer = await call(members.endpoints[0], {method, target: '/v1/config/goes', headers: {}});
        if (answer.status >= 300) throw new Error(`${method} of a key: ${answer.body}`);
    }
    for (const name of Object.values(jobs)) await runJob(name);
    await askToLetGo(operations, judge);
    await resumeAhead(watches, judge);
    await hearAll(watches, judge);
    const making = {requests, judge, memory, chance};
    for (let count = 0; count < wanted; ++count) {
        if (count === Math.floor(wanted / 2)) {
            await hearAll(watches, judge);
            await switchOn(members.socket);
        }
        await send(operations[count % operations.length], making);
    }
    // What an operation asks about may be gone by its turn. So one without a success gets a turn after every other.
    for (let count = 0; count < wanted; ++count) {
        const lacking = operations.filter(({id}) => !hasSucceeded(id));
        if (lacking.length === 0) break;
        await send(operations[count % operations.length], making);
        await send(chance.pick(lacking), making);
    }
    await tryLimits(operations, judge);
    await hearAll(watches, judge);
    const revoked = {operation: watch, method: 'GET', kind: 'fit', target: '/v1/watch?prefix=', headers: {}};
    const answer = await revokedStream(members.socket, members.endpoints[1], revoked);
    for (const fault of judge.judge(revoked, answer).faults) found(revoked, fault, members.endpoints[1], revoked);
    const kinds = document.content.components.schemas.StreamEvent.discriminator.mapping;
    unseen = Object.keys(kinds).filter(kind => !events.has(kind));
}

async function send(operation, {requests, judge, memory, chance}) {
    const request = requests.make(operation);
    const endpoint = chance.pick(members.endpoints);
    const wire = {...request, target: targetOf(request)};
    let answer;
    try {
        answer = await call(endpoint, wire);
    } catch (error) {
        found(request, `no answer: ${error.message}`, endpoint, wire);
        return;
    }
    if (verbose) console.log(request.kind, request.what, wire.method, wire.target.slice(0, 100), answer.status, answer.status >= 400 ? problem(answer) : '');
    const seen = statuses.get(operation.id);
    seen.set(answer.status, (seen.get(answer.status) ?? 0) + 1);
    const {faults, schema} = judge.judge(request, answer);
    for (const fault of faults) found(request, fault, endpoint, wire);
    if (schema && faults.length === 0) {
        memory.learn(schema.schema, schema.instance);
        if (schema.instance.next_cursor && !schema.instance.folders) memory.addCursor(request, schema.instance.next_cursor);
    }
    memory.applied = Math.max(memory.applied, Number(answer.headers['gavel-revision'] ?? 0));
    forget(memory, operation, request, answer.status);
}

function hasSucceeded(id) {
    return [...statuses.get(id).keys()].some(status => status >= 200 && status < 300);
}

async function runJob(name) {
    const [endpoint] = members.endpoints;
    const body = Buffer.from('{"every":"1h"}');
    const grant = await call(endpoint, {method: 'PUT', target: `/v1/locks/${name}?ttl=60s`, headers: {}, body});
    const target = `/v1/locks/${name}?token=${JSON.parse(grant.body).token}&exit_code=0`;
    const release = await call(endpoint, {method: 'DELETE', target, headers: {}});
    if (release.status !== 200) throw new Error(`a run of ${name}: ${grant.body} ${release.body}`);
}

// Chance seldom asks one who holds a lock.
async function askToLetGo(operations, judge) {
    const [endpoint] = members.endpoints;
    const ask = async (id, target, status, member) => {
        const operation = operations.find(one => one.id === id);
        const request = {operation, method: operation.method, kind: 'fit', target, headers: {}};
        const answer = await call(endpoint, request);
        const {faults} = judge.judge(request, answer);
        if (answer.status !== status || !answer.body.includes(`"${member}":`)) faults.push(`no ${status} with ${member}`);
        for (const fault of faults) found(request, fault, endpoint, request);
        return JSON.parse(answer.body);
    };
    const {session} = await ask('acquireLock', '/v1/locks/asked?ttl=60s', 201, 'session');
    await ask('keepSessionAlive', `/v1/sessions/${session}/keepalive`, 200, 'held');
    await ask('releaseLock', '/v1/locks/asked?force=True&ask_first=TRUE&reason=stuck', 202, 'asked');
    await ask('explainLock', '/v1/locks/asked', 200, 'asked_to_let_go');
    await ask('getSession', `/v1/sessions/${session}`, 200, 'asked_to_let_go');
    await ask('keepSessionAlive', `/v1/sessions/${session}/keepalive`, 404, 'code');
}

// Chance seldom names a position of this history that no member has reached.
async function resumeAhead(watches, judge) {
    const [endpoint] = members.endpoints;
    const now = await call(endpoint, {method: 'GET', target: '/v1/watch?prefix=&wait=0s', headers: {}});
    const ahead = JSON.parse(now.body).position.replace(/^\d+/, revision => Number(revision) + 1000000);
    await Promise.all(watches.map(async (operation, index) => {
        const request = {operation, method: 'GET', kind: 'fit', target: `${operation.path}?prefix=`, headers: {'Last-Event-ID': ahead}};
        const member = members.endpoints[index];
        const answer = await call(member, request);
        const {faults} = judge.judge(request, answer);
        if (String(answer.body) !== comeAgain) faults.push('a stream ahead of its member is not told to come again');
        for (const fault of faults) found(request, fault, member, request);
    }));
}

// At each member, for one of them leads.
async function tryLimits(operations, judge) {
    for (const endpoint of members.endpoints) {
        for (const {id, ...each} of limits) {
            const operation = operations.find(one => one.id === id);
            const request = {...each, operation, method: operation.method};
            const wire = {...request, target: targetOf(request)};
            try {
                for (const fault of judge.judge(request, await call(endpoint, wire)).faults) found(request, fault, endpoint, wire);
            } catch (error) {
                found(request, `no answer: ${error.message}`, endpoint, wire);
            }
        }
    }
}

// All that the requests have changed, from the beginning: seldom is a stream made by chance about much of it.
async function hearAll([watch, stream], judge) {
    const everything = '?prefix=&locks=&members=true';
    const all = watch.path + everything;
    const asked = [
        {target: `${all}&since=0`, headers: {}},
        {target: `${all}&since=0&wait=1s`, headers: {}},
        {target: `${all}&since=0&wait=1s&values=base64`, headers: {}},
        {target: `${stream.path}${everything}&since=0`, headers: {}, operation: stream},
        {target: `${stream.path}${everything}&snapshot=true&last_event_id=1.00000001`, headers: {}, operation: stream},
        {target: `${all}&snapshot=true`, headers: {}},
        {target: all, headers: {'Last-Event-ID': '1.00000001'}},
        {target: `${all}&snapshot=true`, headers: {'Last-Event-ID': '1.00000001'}},
    ];
    for (const endpoint of members.endpoints) {
        for (const each of asked) {
            const request = {operation: watch, ...each, method: 'GET', kind: 'fit'};
            const answer = await call(endpoint, request);
            for (const fault of judge.judge(request, answer).faults) found(request, fault, endpoint, request);
        }
    }
}

// What is ended or removed, or was not there, is not asked for again and again.
function forget(memory, operation, request, status) {
    const removes = request.method === 'DELETE' || operation.id === 'endSessionByPost';
    if (status !== 404 && !(removes && status < 300)) return;
    for (const {in: where, name, schema} of operation.parameters) {
        if (where === 'path' && name === 'id') memory.forget(Document.nameOf(schema), request.path.id);
    }
}

function found({operation, kind, what}, fault, endpoint, wire) {
    const subject = `${operation.id}, ${kind === 'fit' ? 'a fit request' : what}: ${fault}`;
    const each = findings.get(subject) ?? {count: 0, again: asCurl(endpoint, wire)};
    each.count += 1;
    findings.set(subject, each);
}

function report() {
    for (const [id, seen] of statuses) {
        const counts = [...seen].sort(([a], [b]) => a - b).map(([status, count]) => `${status}: ${count}`);
        console.log(`${id.padEnd(22)} ${counts.join(', ')}`);
    }
    for (const [subject, {count, again}] of findings) console.log(`\n${subject} (${count} times)\n    ${again}`);
    const never = [...statuses.keys()].filter(id => !hasSucceeded(id));
    if (never.length > 0) console.log(`\nnever answered with success: ${never.join(', ')}`);
    console.log(`\nevents: ${[...events].sort().map(([kind, count]) => `${kind} ${count}`).join(', ')}`);
    if (unseen.length > 0) console.log(`events that never came: ${unseen.join(', ')}`);
    const made = [...statuses.values()].flatMap(seen => [...seen.values()]).reduce((sum, each) => sum + each, 0);
    const failed = [...statuses.values()].flatMap(seen => [503, 504].map(each => seen.get(each) ?? 0)).reduce((sum, each) => sum + each, 0);
    if (failed > made / 20) console.log(`\n${failed} of ${made} requests were answered 503 or 504`);
    console.log(`\nseed ${seed}: ${made} requests to ${statuses.size} operations, ${findings.size} findings`);
    return findings.size === 0 && never.length === 0 && unseen.length === 0 && failed <= made / 20;
}
