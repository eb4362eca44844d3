// Tests api/ui/json.js.

import assert from 'node:assert/strict';
import test from 'node:test';

import {indentJson, isJsonType, jsonErrorIn} from '../../../api/ui/json.js';

/** @param {string[]} tokens @param {number} most @returns {string[]} */
const texts = (tokens, most) => most === 0 ? [''] : ['', ...texts(tokens, most - 1).flatMap((rest) => tokens.map((each) => each + rest))];

/** @param {string} text */
function isValid(text) {
    try {
        JSON.parse(text);
        return true;
    } catch {
        return false;
    }
}

test('the parser accepts the same texts as JSON.parse', () => {
    const samples = [...texts([...'{}[],:1 ', '"a"'], 5), ...texts([...'-+01.e'], 5), ...texts([...'"\\nu\n\x7f😀', '00e9', 'null'], 4), '\ufeff1', '\u00a01'];
    for (const text of samples) assert.equal(jsonErrorIn(text) === null, isValid(text), JSON.stringify(text));
});

test('an error has the line and the column of the first invalid character', () => {
    for (const [text, line, column] of /** @type {[string, number, number][]} */ ([
        ['', 1, 1], ['{\n  "a": 1\n  "b": 2\n}', 3, 3], ['{"a": 1,}', 1, 9], ['["😀", x]', 1, 7], ['{"a": "b\n}', 1, 9],
        ['"\\x"', 1, 2], ['1.', 1, 3], ['{} x', 1, 4], ['[1,\n', 2, 1], ['['.repeat(100000), 1, 513]])) {
        const error = jsonErrorIn(text);
        assert.deepEqual([error?.line, error?.column], [line, column], text.slice(0, 40));
    }
});

test('indenting keeps numbers, strings and duplicate members', () => {
    assert.equal(indentJson('{"a" : 1.10,"a":"{ ,\\" }","b":[ ]}'), '{\n  "a": 1.10,\n  "a": "{ ,\\" }",\n  "b": []\n}');
});

test('JSON types are those that a member validates', () => {
    for (const type of ['application/json', 'Application/JSON ; charset=utf-8', 'model/gltf+json']) assert.ok(isJsonType(type), type);
    for (const type of ['application/json5', 'text/json', 'text/plain; a=b+json']) assert.ok(!isJsonType(type), type);
});
