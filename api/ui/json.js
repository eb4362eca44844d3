// These pure functions read JSON as text, which preserves numbers, member order and layout.

/**
 * `text` is the value as written. Only an object has `members`, and only an array `items`. A `gap` is the text before a name or an item,
 * from the opening bracket or the previous value on, and `head` is the text from its name to its value.
 * @typedef {{name: string, gap: string, head: string, value: JsonValue}} JsonMember
 * @typedef {{text: string, members?: JsonMember[], items?: {gap: string, value: JsonValue}[], closing?: string}} JsonValue
 */

// Members reject values that are nested more deeply.
const depthMax = 512;

const space = /[ \t\r\n]*/y;
const literal = /true|false|null/y;
const digits = /\d+/y;
const plainCharacters = /[ !#-[\]-\uffff]*/y;
const escapeSequence = /\\(["\\/bfnrt]|u[\da-fA-F]{4})/y;

export class JsonError extends Error {
    /** @param {string} message @param {string} text @param {number} offset */
    constructor(message, text, offset) {
        super(message);
        const lines = text.slice(0, offset).split('\n');
        this.offset = offset;
        this.line = lines.length;
        this.column = [...lines[lines.length - 1]].length + 1;
    }
}

// JSON.parse is unsuitable, because it rounds numbers and each browser reports errors differently.
class Parser {
    at = 0;

    /** @param {string} text */
    constructor(text) { this.text = text; }

    /** @param {string} message @returns {never} */
    fail(message) { throw new JsonError(message, this.text, this.at); }

    /** Advances past the pattern, and returns whether it matched. @param {RegExp} pattern */
    take(pattern) {
        pattern.lastIndex = this.at;
        const matches = pattern.test(this.text);
        if (matches) this.at = pattern.lastIndex;
        return matches;
    }

    /** Advances past white space, and past the character if it is next. @param {string} character */
    takeMark(character) {
        this.take(space);
        const matches = this.text[this.at] === character;
        if (matches) this.at++;
        return matches;
    }

    restOfString() {
        do this.take(plainCharacters); while (this.take(escapeSequence));
        const next = this.text[this.at];
        if (next === '\\') this.fail('invalid escape sequence');
        if (next !== '"') this.fail(next === undefined || next === '\n' ? 'expected a closing quote' : 'a control character must be escaped');
        this.at++;
    }

    number() {
        const isNegative = this.take(/-/y);
        if (!this.take(/0|[1-9]\d*/y)) this.fail(isNegative ? 'expected a digit' : 'expected a value');
        if (this.take(/\./y) && !this.take(digits)) this.fail('expected a digit');
        if (this.take(/[eE][+-]?/y) && !this.take(digits)) this.fail('expected a digit');
    }

    /** @param {number} depth */
    restOfArray(depth) {
        const items = [];
        let end = this.at;
        if (!this.takeMark(']')) {
            do {
                const value = this.value(depth);
                items.push({gap: this.text.slice(end, this.at - value.text.length), value});
                end = this.at;
            } while (this.takeMark(','));
            if (!this.takeMark(']')) this.fail('expected a comma or ]');
        }
        return {items, closing: this.text.slice(end, this.at)};
    }

    /** @param {number} depth */
    restOfObject(depth) {
        /** @type {JsonMember[]} */
        const members = [];
        let end = this.at;
        if (!this.takeMark('}')) {
            do {
                if (!this.takeMark('"')) this.fail('expected a name in double quotes');
                const start = this.at - 1;
                this.restOfString();
                const name = JSON.parse(this.text.slice(start, this.at));
                if (!this.takeMark(':')) this.fail('expected a colon');
                const value = this.value(depth);
                members.push({name, gap: this.text.slice(end, start), head: this.text.slice(start, this.at - value.text.length), value});
                end = this.at;
            } while (this.takeMark(','));
            if (!this.takeMark('}')) this.fail('expected a comma or }');
        }
        return {members, closing: this.text.slice(end, this.at)};
    }

    /** @param {number} depth @returns {JsonValue} */
    value(depth) {
        this.take(space);
        const start = this.at;
        if (depth === depthMax && /[[{]/.test(this.text.charAt(start))) this.fail(`more than ${depthMax} levels of nesting`);
        let parts = {};
        if (this.takeMark('{')) parts = this.restOfObject(depth + 1);
        else if (this.takeMark('[')) parts = this.restOfArray(depth + 1);
        else if (this.takeMark('"')) this.restOfString();
        else if (!this.take(literal)) this.number();
        return {...parts, text: this.text.slice(start, this.at)};
    }
}

/** Returns the value, or the first error. @param {string} text @returns {JsonValue | JsonError} */
export function parseJson(text) {
    const parser = new Parser(text);
    try {
        const value = parser.value(0);
        parser.take(space);
        return parser.at < text.length ? parser.fail('unexpected text after the value') : value;
    } catch (error) {
        if (error instanceof JsonError) return error;
        throw error;
    }
}

/** Returns null if the text is valid. @param {string} text */
export function jsonErrorIn(text) {
    const result = parseJson(text);
    return result instanceof JsonError ? result : null;
}

/** Members validate the values of these content types. @param {string} type */
export const isJsonType = (type) => /^(application\/|[^;]*\/[^;]*\+)json[ \t]*(;|$)/i.test(type);

/** Removes the white space between tokens. @param {string} text */
export const compactJson = (text) => text.replace(/("(?:[^"\\]|\\[^])*")|[ \t\r\n]+/g, '$1');

/** Indents JSON without changing its tokens, which preserves numbers and duplicate members. @param {string} text */
export function indentJson(text) {
    let depth = 0;
    const newLine = () => `\n${'  '.repeat(Math.max(0, Math.min(depth, 16)))}`;
    return compactJson(text).replace(/"(?:[^"\\]|\\[^])*"|\{\}|\[\]|[{}[\],:]/g, (token) => {
        if (token === '{' || token === '[') depth++;
        if (token === '}' || token === ']') depth--;
        if (token === '{' || token === '[' || token === ',') return token + newLine();
        if (token === '}' || token === ']') return newLine() + token;
        return token === ':' ? ': ' : token;
    });
}
