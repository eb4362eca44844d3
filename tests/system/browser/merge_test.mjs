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

test('arrays, objects with duplicate names and removed objects conflict as a whole', () => {
    assert.deepEqual(summary(merge('{"a":[1,2]}', '{"a":[0,2]}', '{"a":[1,3]}')), ['/a: conflict']);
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
