// What a request has to keep to and no schema says, and what this test keeps away from: the cluster
// has to live until the end.
import {once} from 'node:events';
import {createServer} from 'node:net';
import {issuer, jwtFor, own} from './access.mjs';

const conditions = ['If-Match', 'If-None-Match'];
const founders = [1, 2, 3];
const changes = ['addMember', 'updateMember', 'removeMember', 'promoteMember', 'demoteMember', 'replaceVoters'];

const verbs = {
    config: ['read', 'write', 'history', 'quota', 'schema', 'backup'],
    locks: ['read', 'acquire', 'break'],
    members: ['read', 'write'],
};

const addressBytesMax = 256;
const runLabelBytesMax = 128;
export const partsMax = 128;
// Random acquires seldom leave a job, so these two have run before the first random request.
export const jobs = {kept: 'ran/kept', retired: 'ran/retired'};

// Where the added members are said to be: the others dial that, and so it is nobody else's.
const place = createServer(socket => socket.destroy()).listen(0, '127.0.0.1');
await once(place, 'listening');
place.unref();

let added = 0;

// They describe a session that the acquire opens.
function dropSessionOptions(body) {
    delete body.session_name;
    delete body.lock_delay;
}
let transfers = 0;

function keepRunTermsTogether(body) {
    if (body.mode === 'shared' || body.limit) for (const name of ['once', 'every']) delete body[name];
    if (!body.every) delete body.offset;
    if (!body.every && !body.once) delete body.attempts;
    if (body.once && Buffer.byteLength(body.once) > runLabelBytesMax) body.once = 'long';
}

const has = (request, name) => request.query.some(([each]) => each === name);
const drop = (request, name) => {
    request.query = request.query.filter(([each]) => each !== name);
};
const set = (request, name, value) => {
    drop(request, name);
    request.query.push([name, String(value)]);
};
const isForced = request => request.query.some(([name, value]) => name === 'force' && value === 'true');
const dropForce = request => ['force', 'reason', 'author', 'ask_first'].forEach(name => drop(request, name));

const bodyOf = request => request.body && JSON.parse(request.body);
const setBody = (request, body) => {
    request.body = Buffer.from(JSON.stringify(body));
};

const rules = {
    acquireLock(request, values) {
        const body = bodyOf(request);
        if (body?.mode === 'exclusive') delete body.limit;
        if (body?.session) dropSessionOptions(body);
        if (body) {
            keepRunTermsTogether(body);
            setBody(request, body);
        }
        if (body?.session) drop(request, 'ttl');
        else if (!has(request, 'ttl')) set(request, 'ttl', values.fit({$ref: '#/components/schemas/Duration'}, 'ttl'));
    },
    acquireLocks(request, values) {
        const body = bodyOf(request);
        if (!body.session && !body.ttl) body.ttl = values.fit({$ref: '#/components/schemas/Duration'}, 'ttl');
        if (body.session) dropSessionOptions(body);
        const names = new Set();
        body.locks = body.locks.filter(({name}) => !names.has(name) && names.add(name));
        for (const each of body.locks) if (each.mode === 'exclusive') delete each.limit;
        setBody(request, body);
    },
    endSession(request) {
        if (!isForced(request)) dropForce(request);
    },
    explainLock(request) {
        if (!has(request, 'token')) drop(request, 'session');
        else for (const name of ['from_position', 'limit', 'match']) drop(request, name);
    },
    getJob(request, values, chance) {
        if (chance.often(50)) request.path.name = jobs.kept;
    },
    forgetJob(request, values, chance) {
        if (chance.often(50) || request.path.name === jobs.kept) request.path.name = jobs.retired;
    },
    releaseLock(request, values) {
        if (isForced(request)) drop(request, 'exit_code');
        if (isForced(request) || has(request, 'exit_code')) drop(request, 'started');
        if (!isForced(request)) {
            dropForce(request);
            if (!has(request, 'session') && !has(request, 'token')) set(request, 'session', values.fit({$ref: '#/components/schemas/SessionId'}));
        } else if (!request.query.some(([name, value]) => name === 'reason' && value !== '')) {
            set(request, 'reason', 'it hangs');
        }
    },
    watch(request, values, chance) {
        watchSomething(request);
        if (wantsSnapshot(request)) drop(request, 'wait');
        else if (chance.often(80) && !has(request, 'wait')) set(request, 'wait', '10ms');
        for (const name of has(request, 'wait') ? ['heartbeat'] : ['values', 'consistency']) drop(request, name);
    },
    streamEvents: watchSomething,
    watchMany(request) {
        const body = bodyOf(request);
        if (!body.keys?.length && !body.prefixes?.length) body.prefixes = ['app/'];
        request.body = Buffer.from(JSON.stringify(body));
        watchSomething(request);
        drop(request, 'prefix');
    },
    batch(request) {
        request.headers['Content-Type'] = 'application/http';
        request.body = Buffer.from(request.operation.body.content['application/http'].example);
    },
    getPageFile(request, values, chance) {
        if (chance.often(80)) request.path.file = 'gavel.css';
    },
    getKey(request) {
        if (has(request, 'revision')) drop(request, 'wait');
    },
    listLocks: goOnInItsList,
    listJobs: goOnInItsList,
    listKeys(request, values) {
        goOnInItsList(request, values);
        if (has(request, 'cursor')) drop(request, 'delimiter');
        if (has(request, 'cursor') || has(request, 'delimiter')) drop(request, 'revision');
    },
    getHistory(request, values) {
        goOnInItsList(request, values);
        if (has(request, 'to') && !has(request, 'from')) set(request, 'from', values.fit({$ref: '#/components/schemas/Revision'}));
        if (!has(request, 'from')) return;
        for (const name of ['limit', 'cursor', 'keys_only']) drop(request, name);
    },
    getRevision(request) {
        if (has(request, 'key')) drop(request, 'prefix');
    },
    getLog(request) {
        const since = request.query.find(([name]) => name === 'since');
        if (has(request, 'until')) drop(request, 'since');
        else if (since) set(request, 'since', since[1].split('.')[0]);  // Only a watch takes a position.
    },
    getDiff: goOnInItsList,
    listDeletedKeys: goOnInItsList,
    // The whole name has the limit, and the value must agree with its encoding and its type.
    applyTree(request) {
        const body = bodyOf(request);
        const keys = new Map(body.keys.map(each => [each.key.length > 400 ? 'long' : each.key, each]));
        body.prefix = body.prefix.length > 400 ? 'app/' : body.prefix;
        body.keys = [...keys].map(([key, each]) => ({
            key,
            value: each.encoding ? Buffer.from(each.value).toString('base64') : each.value,
            ...each.encoding && {encoding: each.encoding},
            ...each.content_type !== undefined && {content_type: 'text/x-any'},
        }));
        if (body.keys.length === 0) delete body.prune;
        setBody(request, body);
    },
    rollBack(request) {
        if ('reason' in JSON.parse(request.body)) delete request.headers['Gavel-Reason'];
    },
    // Wide ones, or there would be room for nothing that the others ask for.
    setQuota(request, values, chance) {
        setBody(request, {keys: 1000 + chance.below(1000), ...chance.often(50) && {sessions: 5000, bytes: 2 ** 30}});
    },
    setQuotaOfPrefix(request, values, chance) {
        setBody(request, {keys: chance.pick([0, 5, 1000]), ...chance.often(50) && {bytes: 2 ** 20}});
    },
    setSchema(request, values, chance) {
        const schemas = [true, {}, {type: ['object', 'array']}, {type: 'object', maxProperties: 2}, 'no schema'];
        request.body = Buffer.from(JSON.stringify(chance.pick(schemas)));
        if (chance.often(50)) request.headers['Content-Type'] = 'application/schema+json';
    },
    updateMember(request, values, chance) {
        setBody(request, {peer_address: peerAddress(chance.between(20, 200))});
    },
    putKey(request, values, chance) {
        oneCondition(request, values, chance);
        if (has(request, 'session')) drop(request, 'ttl');
    },
    deleteKey(request, values, chance) {
        oneCondition(request, values, chance);
        if (has(request, 'recursive')) for (const each of conditions) delete request.headers[each];
    },
    transact(request, values, chance) {
        const body = bodyOf(request);
        for (const condition of body.if ?? []) keepToItsType(condition, chance);
        for (const branch of ['then', 'else']) {
            const written = new Set();
            body[branch] = (body[branch] ?? []).filter(operation => {
                if (operation.put) keepToItsType(operation.put, chance);
                if (operation.put?.session) delete operation.put.ttl;
                const key = (operation.put ?? operation.delete)?.key;
                const recursive = operation.delete?.recursive;
                const what = recursive ? `${key}/` : key;
                const loses = recursive && [...written].some(each => each === key || each.startsWith(what));
                return key === undefined || !loses && !written.has(what) && written.add(what);
            });
        }
        body.then.push({get: {key: 'app/a'}});  // Something there has to be.
        if (chance.often(20)) fillUp(body);
        setBody(request, body);
    },
    // Until access control is on, watches are to hear everything from the beginning.
    eraseHistory(request) {
        if (!own.token) set(request, 'key', 'never/there');
    },
    explainAccess(request, values, chance) {
        const realm = request.query.find(([name]) => name === 'realm')[1];
        set(request, 'verb', chance.pick(verbs[realm]));
        if (realm !== 'config' && has(request, 'name')) set(request, 'name', 'deploy/');  // Only key names may be long.
    },
    getPolicy: nameOneOfFew,
    removePolicy: nameOneOfFew,
    setPolicy(request, values, chance) {
        const body = documentOf(request, values, chance);
        body.operator ??= false;
        for (const rule of body.rules ?? []) {
            const realm = ['config', 'locks'].find(each => each in rule);
            if (!realm) continue;
            rule[realm] = chance.pick(['*', 'app/', 'app']);
            rule.allow = rule.allow.filter(each => each !== 'backup' && verbs[realm].includes(each)).concat('read').slice(-16);
        }
        setBody(request, body);
    },
    getIdentity: nameOneOfFew,
    removeIdentity: nameOneOfFew,
    setIdentity(request, values, chance) {
        const body = documentOf(request, values, chance);
        if (body.policies && chance.often(80)) body.policies = ['everything'];
        body.policies ??= [];
        if (body.certificates) body.certificates = body.certificates.map((_, at) => `cn:${request.path.name}${at}`);
        setBody(request, body);
    },
    createToken(request, values, chance) {
        const body = {...bodyOf(request), identity: chance.pick([own.identity, 'a'])};
        if (body.ttl) body.ttl = chance.pick(['1s', '720h']);
        setBody(request, body);
    },
    revokeToken(request) {
        // The id of a successor would revoke the token in use, too.
        if (request.path.id.slice(0, 10) === own.token?.slice(0, 10)) request.path.id = '0'.repeat(16);
        drop(request, 'now');
    },
    // The requests go on with the old token.
    rotateToken(request) {
        if (request.body) setBody(request, {grace: '1h'});
    },
    signIn(request, values, chance) {
        if (chance.often(80)) setBody(request, {jwt: jwtFor(chance.pick(['job-1', 'job-2', 'other']))});
    },
    getIssuer: nameOneOfFew,
    removeIssuer: nameOneOfFew,
    setIssuer(request, values, chance) {
        const body = {...documentOf(request, values, chance), ...issuer};
        // A member would contact that address.
        delete body.keys_url;
        delete body.keys_ca;
        if (body.grants?.length) body.grants = [{claims: {groups: 'a'}, policy: own.policy}];
        if (body.name_claim) body.name_claim = 'email';
        if (body.token_ttl) body.token_ttl = chance.pick(['1s', '24h']);
        setBody(request, body);
    },
    handLeadershipOver(request, values, chance) {
        drop(request, 'force');
        if (++transfers > 10) request.body = Buffer.from('{"member_id":60000}');
        else if (request.body && chance.often(80)) request.body = Buffer.from(JSON.stringify({member_id: chance.pick(founders)}));
    },
};

function wantsSnapshot(request) {
    return request.query.some(([name, value]) => name === 'snapshot' && value !== 'false');
}

function watchSomething(request) {
    if (!['prefix', 'key', 'locks'].some(each => has(request, each))) set(request, 'prefix', 'app/');
    if (wantsSnapshot(request)) drop(request, 'since');
    if (has(request, 'heartbeat')) set(request, 'heartbeat', '1s');
}

function nameOneOfFew(request, values, chance) {
    oneCondition(request, values, chance);
    if (chance.often(80) || Object.values(own).includes(request.path.name)) request.path.name = chance.pick(['a', 'b']);
}

// A policy or an identity may repeat the name in its path.
function documentOf(request, values, chance) {
    nameOneOfFew(request, values, chance);
    const body = bodyOf(request);
    if ('name' in body) body.name = request.path.name;
    return body;
}

// Conditions that hold come first, until there are as many parts as there may be.
function fillUp(body) {
    const demands = ({lock, exists, revision, version, value}) =>
        [lock, exists, revision, version, value].filter(each => each !== undefined).length;
    const asked = body.if ?? [];
    const parts = asked.reduce((sum, each) => sum + demands(each), body.then.length + body.else.length);
    body.if = [...Array(partsMax - parts).fill({key: 'never/there', exists: false}), ...asked];
}

// HOST:PORT of a member, of that length at least. The host is 127.0.0.1 with an octal first number.
export function peerAddress(bytes = 0) {
    const rest = `177.0.0.1:${place.address().port}`;
    return '0'.repeat(Math.max(1, bytes - rest.length)) + rest;
}

// What value, encoding and content_type have to be together.
function keepToItsType(object, chance) {
    if (!('value' in object)) return;
    if ('content_type' in object) {
        object.content_type = chance.pick(['text/plain', 'text/html; charset=utf-8', 'a/b', 'application/json']);
    }
    if ('encoding' in object) {
        object.value = Buffer.from(chance.pick(['', '17', '"x"', '\xff\0'])).toString('base64');
        if (object.content_type === 'application/json') delete object.content_type;
    } else if ('content_type' in object && object.content_type !== 'application/json') {
        object.value = JSON.stringify(object.value);
    }
}

// A cursor is of one list, of the keys with a prefix or of the changes of a key.
function goOnInItsList(request, values) {
    const cursor = request.query.find(([name]) => name === 'cursor');
    if (!cursor) return;
    for (const each of ['prefix', 'key']) drop(request, each);
    request.query.push(...values.memory.lists.get(cursor[1]) ?? []);
}

function oneCondition(request, values, chance) {
    if (conditions.every(each => each in request.headers)) delete request.headers[chance.pick(conditions)];
}

// The founders stay members and voters; a change that would touch them is only planned.
function spareTheFounders(request, chance) {
    const dry = () => set(request, 'dry_run', 'true');
    drop(request, 'force');
    switch (request.operation.id) {
        case 'addMember': {
            const body = JSON.parse(request.body);
            body.name = `c${++added}`;
            body.peer_address = peerAddress(addressBytesMax + 1 - added);
            delete body.incarnation;
            if ('client_address' in body) body.client_address = `127.0.0.1:${30000 + added}`;
            request.body = Buffer.from(JSON.stringify(body));
            if (added > 12) dry();
            break;
        }
        case 'replaceVoters':
            if (chance.often(50)) request.body = Buffer.from(JSON.stringify({voters: founders}));
            else dry();
            break;
        default:
            if (chance.often(30)) request.path.id = chance.between(4, 20);
            if (founders.includes(Number(request.path.id))) dry();
    }
    if (has(request, 'dry_run') && request.query.some(([name, value]) => name === 'dry_run' && value === 'false')) dry();
}

export function allow(request, values, chance) {
    const {id} = request.operation;
    rules[id]?.(request, values, chance);
    if (!('Gavel-Lock' in request.headers)) delete request.headers['If-Locks-Held'];
    // A list must have one element for each put.
    const keepType = request.headers['Keep-Type'];
    if (keepType) request.headers['Keep-Type'] = keepType.split(',')[0];
    if (changes.includes(id)) spareTheFounders(request, chance);
}
