// Tests api/ui/merge.js.

import assert from 'node:assert/strict';
import test from 'node:test';

import {merge} from '../../../api/ui/merge.js';

/** @param {ReturnType<typeof merge>} result */
const summary = ({fields}) => fields.map((each) => `${each.label}: ${each.changedBy}`);

test('changes to different fields are both kept, with their layout and exact numbers', () => {
    const result = merge('{"db":{"host":"a","ms":1},"id":1.10}', '{"db": {"host": "a", "ms": 2}, "id": 1.10, "a/b": []}', '{\n "db": {"host": "b", "ms": 1},\n "id": 1.10\n}\n');
    assert.equal(result.text, '{\n "db": {"host": "b", "ms": 2},\n "id": 1.10,\n "a/b": []\n}\n');
    assert.deepEqual(summary(result), ['/db/host: them', '/db/ms: you', '/a~1b: you']);
});

test('every combination of added, changed and removed fields merges by field', () => {
    const states = [undefined, 1, 2];
    const objects = states.flatMap((a) => states.map((b) => ({a, b})));
    for (const indent of [0, 2]) {
        for (const [base, yours, theirs] of objects.flatMap((x) => objects.flatMap((y) => objects.map((z) => [x, y, z])))) {
            for (const prefersYours of [false, true]) {
                /** @param {'a' | 'b'} name */
                const expected = (name) => yours[name] !== base[name] && (theirs[name] === base[name] || prefersYours) ? yours[name] : theirs[name];
                const [x, y, z] = [base, yours, theirs].map((each) => JSON.stringify(each, null, indent));
                const {a, b} = JSON.parse(merge(x, y, z, () => prefersYours).text);
                assert.deepEqual([a, b], [expected('a'), expected('b')], [x, y, z].join(' '));
            }
        }
    }
});

test('a choice for one entry of an array keeps the changes to the others', () => {
    const result = merge('{"a": [1, 2, 3]}', '{"a": [0, 5, 3, 4]}', '{"a": [1, 6, 3, 7]}');
    assert.equal(result.text, '{"a": [0, 6, 3, 7, 4]}');
    assert.deepEqual(summary(result), ['/a/0: you', '/a/1: conflict', '/a/3 (new): them', '/a/3 (new): you']);
    assert.equal(merge('["a:1"]', '["new","a:2"]', '["a:3"]').text, '["new","a:3"]');
    assert.equal(merge('[{"a":1,"b":1}]', '[{"a":2,"b":2}]', '[{"a":1,"b":3}]').text, '[{"a":2,"b":3}]');
});

test('a change is not merged into an entry that may be another one', () => {
    const result = merge('[{"n":"a","v":1},{"n":"b","v":1}]', '[{"n":"c","v":1}]', '[{"n":"a","v":2},{"n":"b","v":1}]');
    assert.deepEqual(summary(result), ['/0: conflict', '/1: you']);
});

test('a merge of arrays loses no new entry outside a conflict, and restores none that both removed', () => {
    /** @param {number[]} from @returns {number[][]} */
    const subsets = (from) => from.reduce((all, each) => all.flatMap((one) => [one, [...one, each]]), /** @type {number[][]} */ ([[]]));
    for (const base of subsets([1, 2, 3])) {
        for (const [yours, theirs] of subsets([4, 1, 5, 2, 3]).flatMap((x) => subsets([1, 6, 2, 3]).map((y) => [x, y]))) {
            const [x, y, z] = [base, yours, theirs].map((each) => JSON.stringify(each));
            const {text, fields} = merge(x, y, z), merged = JSON.parse(text);
            const declined = fields.filter((each) => each.changedBy === 'conflict').map((each) => Number(each.yours));
            for (const each of [...yours, ...theirs]) assert.ok(each <= 3 || merged.includes(each) || declined.includes(each), x + y + z);
            for (const each of merged) assert.ok(yours.includes(each) || theirs.includes(each), x + y + z);
        }
    }
});

test('objects with duplicate names and removed objects conflict as a whole', () => {
    assert.deepEqual(summary(merge('{"a":{"b":1}}', '{"a":{"b":2}}', '{}')), ['/a: conflict']);
    assert.deepEqual(summary(merge('{"a":1,"b":1}', '{"a":1,"a":2,"b":1}', '{"a":1,"b":2}')), ['The whole value: conflict']);
});

test('other texts merge by line, and changes that touch conflict', () => {
    const result = merge('a\nb\nc\nd\ne', 'x\ny\nb\nc\nd\ne\nf', 'a\nb\nd\ne');
    assert.equal(result.text, 'x\ny\nb\nd\ne\nf');
    assert.deepEqual(summary(result), ['Line 1: you', 'Line 3: them', 'After line 5: you']);
    assert.deepEqual(merge('a\nb\nc', 'x\nb\nc', 'a\ny\nc').fields, [{label: 'Lines 1 to 2', base: 'a\nb', yours: 'x\nb', theirs: 'a\ny', changedBy: 'conflict'}]);
});

test('a text that only one side changed, or both alike, becomes that text', () => {
    /** @param {number} most @returns {string[]} */
    const texts = (most) => most === 0 ? [''] : ['', ...texts(most - 1).flatMap((rest) => [...'ab\n'].map((each) => each + rest))];
    for (const base of texts(4)) {
        for (const edited of texts(4)) {
            assert.deepEqual([merge(base, edited, base).text, merge(base, base, edited).text, merge(base, edited, edited).text], [edited, edited, edited]);
        }
    }
});
