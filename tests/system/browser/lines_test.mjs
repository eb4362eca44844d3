// Tests api/ui/lines.js with every short text made of the characters that matter.

import assert from 'node:assert/strict';
import test from 'node:test';

import {compare, fromEditorText, toEditorText} from '../../../api/ui/lines.js';

/** @param {string} letters @param {number} most @returns {string[]} */
const texts = (letters, most) => most === 0 ? [''] : ['', ...texts(letters, most - 1).flatMap((rest) => [...letters].map((each) => each + rest))];

test('a text that nobody changed keeps its bytes', () => {
    for (const text of texts('a\r\n\ufeff', 6)) assert.equal(fromEditorText(text, toEditorText(text)), text);
});

test('what is put reads as what was typed', () => {
    for (const original of texts('a\r\n', 5)) {
        for (const typed of texts('ab\n', 4)) assert.equal(toEditorText(fromEditorText(original, typed)), typed, JSON.stringify(original));
    }
});

test('new lines end as their neighbours do', () => {
    assert.equal(fromEditorText('\ufeffa\r\nb\nc', 'a\nx\nb\ny\nc\n'), '\ufeffa\r\nx\r\nb\ny\nc\n');
});

test('a difference has both texts', () => {
    for (const a of texts('abc', 4)) {
        for (const b of texts('abc', 4)) {
            const without = (/** @type {string} */ sign) => compare([...a], [...b]).filter((line) => line[0] !== sign).map((line) => line[1]).join('');
            assert.deepEqual([without('+'), without('-')], [a, b]);
        }
    }
});
