package gavel

import (
	"bytes"
	"encoding/base64"
	"encoding/json"
	"math"
	"unicode/utf8"
)

const deepestJSON = 1000

// A jsonReader decodes the documents that carry many keys or large values, several times as fast as encoding/json.
// After an error it is at the end of the text, and its methods return zero values. They do that for null, too.
type jsonReader struct {
	text      []byte
	at, depth int
	err       error
}

// readJSON reads a text that is one object. The function must read or skip the value of each field.
func readJSON(text []byte, field func(j *jsonReader, name []byte)) error {
	j := &jsonReader{text: text}
	j.object(func(name []byte) { field(j, name) })
	if j.peek(); j.at < len(text) {
		j.fail()
	}
	return j.err
}

func (j *jsonReader) fail() {
	if j.err == nil {
		j.err = failure(nil, "bad-answer", "invalid or unexpected JSON at byte %d", j.at)
	}
	j.at = len(j.text)
}

// peek skips white space, and returns the next byte, or 0 at the end.
func (j *jsonReader) peek() byte {
	for ; j.at < len(j.text); j.at++ {
		if c := j.text[j.at]; c > ' ' || c != ' ' && c != '\n' && c != '\r' && c != '\t' {
			return c
		}
	}
	return 0
}

func (j *jsonReader) take(c byte) bool {
	if j.peek() != c {
		return false
	}
	j.at++
	return true
}

func (j *jsonReader) expect(c byte) {
	if !j.take(c) {
		j.fail()
	}
}

func (j *jsonReader) takeWord(word string) bool {
	if j.peek() != word[0] || len(j.text)-j.at < len(word) || string(j.text[j.at:j.at+len(word)]) != word {
		return false
	}
	j.at += len(word)
	return true
}

// begin reports whether a non-empty object or array follows.
func (j *jsonReader) begin(opening, closing byte) bool {
	if j.takeWord("null") {
		return false
	}
	if j.expect(opening); j.depth == deepestJSON {
		j.fail()
	}
	if j.err != nil || j.take(closing) {
		return false
	}
	j.depth++
	return true
}

// next reports whether another field or element follows.
func (j *jsonReader) next(closing byte) bool {
	if j.take(',') {
		return true
	}
	j.depth--
	j.expect(closing)
	return false
}

func (j *jsonReader) object(field func(name []byte)) {
	for more := j.begin('{', '}'); more; more = j.next('}') {
		name := j.quoted()
		j.expect(':')
		field(name)
	}
}

func (j *jsonReader) array(element func()) {
	for more := j.begin('[', ']'); more; more = j.next(']') {
		element()
	}
}

// isPlain is true for the bytes that stand for themselves in a string.
var isPlain = func() (table [256]bool) {
	for c := ' '; c < utf8.RuneSelf; c++ {
		table[c] = c != '"' && c != '\\'
	}
	return table
}()

// quoted returns the contents of a string, which may be a part of the text.
func (j *jsonReader) quoted() []byte {
	j.expect('"')
	text, start, end := j.text, j.at, j.at
	for end < len(text) && isPlain[text[end]] {
		end++
	}
	isEscaped := false
	for plainEnd := end; end < len(text); end++ {
		switch c := text[end]; {
		case c == '\\':
			isEscaped = true
			end++
		case c < ' ':
			isEscaped = true // The standard library rejects it.
		case c == '"':
			j.at = end + 1
			if end == plainEnd || !isEscaped && utf8.Valid(text[plainEnd:end]) {
				return text[start:end]
			}
			return j.unescape(text[start-1 : end+1])
		}
	}
	j.fail()
	return nil
}

func (j *jsonReader) unescape(quoted []byte) []byte {
	var contents string
	if json.Unmarshal(quoted, &contents) != nil {
		j.fail()
	}
	return []byte(contents)
}

func (j *jsonReader) string() string { return j.stringLike("") }

// stringLike allocates nothing if the result is the likely one.
func (j *jsonReader) stringLike(likely string) string {
	if j.takeWord("null") {
		return ""
	}
	if contents := j.quoted(); string(contents) != likely {
		return string(contents)
	}
	return likely
}

// base64 returns nil only for null and after an error.
func (j *jsonReader) base64() []byte {
	if j.takeWord("null") {
		return nil
	}
	if j.peek() == '"' {
		// Decoding validates the string, except that it would skip line breaks. Those make the value too short.
		rest := j.text[j.at+1:]
		if end := bytes.IndexByte(rest, '"'); end >= 0 && end%4 == 0 {
			value, isValid := decodeBase64(rest[:end])
			if isValid && base64.RawStdEncoding.EncodedLen(len(value)) == len(bytes.TrimRight(rest[:end], "=")) {
				j.at += end + len(`""`)
				return value
			}
		}
	}
	value, isValid := decodeBase64(j.quoted())
	if !isValid || j.err != nil {
		j.fail()
		return nil
	}
	return value
}

func decodeBase64(text []byte) (_ []byte, isValid bool) {
	value := make([]byte, base64.StdEncoding.DecodedLen(len(text)))
	count, err := base64.StdEncoding.Decode(value, text)
	return value[:count], err == nil
}

func (j *jsonReader) integer() (number int64) {
	if j.takeWord("null") {
		return 0
	}
	isNegative := j.take('-')
	start := j.at
	for ; j.at < len(j.text) && '0' <= j.text[j.at] && j.text[j.at] <= '9'; j.at++ {
		digit := int64(j.text[j.at] - '0')
		if number > (math.MaxInt64-digit)/10 || number == 0 && j.at > start {
			j.fail()
			return 0
		}
		number = 10*number + digit
	}
	if j.at == start {
		j.fail()
	}
	if isNegative {
		return -number
	}
	return number
}

func (j *jsonReader) boolean() bool {
	if j.takeWord("true") {
		return true
	}
	if !j.takeWord("false") && !j.takeWord("null") {
		j.fail()
	}
	return false
}

func (j *jsonReader) skip() {
	switch j.peek() {
	case '"':
		j.quoted()
	case '{':
		j.object(func([]byte) { j.skip() })
	case '[':
		j.array(j.skip)
	case 't', 'f', 'n':
		j.boolean()
	default:
		j.skipNumber()
	}
}

func (j *jsonReader) skipNumber() {
	start, isWhole := j.at, true
	for ; j.at < len(j.text); j.at++ {
		if c := j.text[j.at]; c == '-' || c == '+' || c == '.' || c == 'e' || c == 'E' {
			isWhole = false
		} else if c < '0' || c > '9' {
			break
		}
	}
	number := j.text[start:j.at]
	if isPositive := isWhole && len(number) > 0 && number[0] != '0'; !isPositive && !json.Valid(number) {
		j.fail()
	}
}
