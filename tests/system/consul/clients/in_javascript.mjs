// usage: node in_javascript.mjs PORT
// Uses npm's consul package as an application would.
import assert from "node:assert/strict";
import { once } from "node:events";
import { createRequire } from "node:module";

// The package's own types lack half of its methods.
const Consul = createRequire(import.meta.url)("consul");
const consul = new Consul({ port: Number(process.argv[2]) });
const { kv, session } = consul;
const refused = undefined; // The package returns this for the response `false`.

assert.equal(await kv.set("js/a b", "1"), true);
const watch = consul.watch({ method: kv.get, options: { key: "js/a b" } });
const [first] = await once(watch, "change");
const changed = once(watch, "change");
assert.equal(await kv.set({ key: "js/a b", value: "late", cas: 0 }), refused);
assert.equal(await kv.set({ key: "js/a b", value: "2", cas: first.ModifyIndex, flags: 7 }), true);
const [second] = await changed;
watch.end();
assert.deepEqual([first.Value, second.Value, second.Flags], ["1", "2", 7]);

const { ID: holder } = await session.create({ ttl: "30s", lockdelay: "0s" });
const { ID: other } = await session.create({ lockdelay: "0s" });
assert.equal(await kv.set({ key: "js/lock", value: "held", acquire: holder }), true);
assert.equal(await kv.set({ key: "js/lock", value: "taken", acquire: other }), refused);
assert.equal((await session.renew(holder))[0].ID, (await kv.get("js/lock")).Session);
await session.destroy(holder);
assert.equal(await kv.set({ key: "js/lock", value: "taken", acquire: other }), true);
await session.destroy(other);

const { Results } = await consul.transaction.create([{ KV: { Verb: "get-tree", Key: "js/" } }]);
assert.equal(Results.length, 2);
assert.deepEqual(await kv.keys("js/"), ["js/a b", "js/lock"]);
await kv.del({ key: "js/", recurse: true });
assert.equal(await kv.get("js/lock"), undefined);
assert.equal((await consul.status.peers()).length, 3);
consul.destroy();
