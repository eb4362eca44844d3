package gavel

import (
	"bytes"
	"encoding/base64"
	"encoding/binary"
	"encoding/json"
	"math"
	"math/bits"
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

// A layout has the text before each value of the previous object. The next one in an array usually has the same.
type layout []struct{ lead, name []byte }

// objectLike is object, but recognises a field of the layout with one comparison.
func (j *jsonReader) objectLike(known *layout, field func(name []byte)) {
	for i := 0; ; i++ {
		start := j.at
		if i > 0 && i < len(*known) && bytes.HasPrefix(j.text[start:], (*known)[i].lead) {
			j.at += len((*known)[i].lead)
		} else if i == 0 && j.begin('{', '}') || i > 0 && j.next('}') {
			if i == len(*known) {
				*known = append(*known, layout{{}}...)
			}
			(*known)[i].name = j.quoted()
			j.expect(':')
			(*known)[i].lead = j.text[start:j.at]
		} else {
			return
		}
		field((*known)[i].name)
	}
}

func (j *jsonReader) array(element func()) {
	for more := j.begin('[', ']'); more; more = j.next(']') {
		element()
	}
}

// plainLength counts the leading bytes that stand for themselves in a string. It looks at eight at a time, and ignores
// the last seven of the text.
func plainLength(text []byte) (length int) {
	const ones, signs = 0x0101010101010101, 0x8080808080808080
	for ; length+8 <= len(text); length += 8 {
		// A subtraction sets the sign of a byte that is below the subtrahend. A borrow affects only later bytes.
		word := binary.LittleEndian.Uint64(text[length:])
		if special := (word | (word - ' '*ones) | ((word ^ '"'*ones) - ones) | ((word ^ '\\'*ones) - ones)) & signs; special != 0 {
			return length + bits.TrailingZeros64(special)/8
		}
	}
	return length
}

// quoted returns the contents of a string, which may be a part of the text.
func (j *jsonReader) quoted() []byte {
	j.expect('"')
	text, start := j.text, j.at
	end := start + plainLength(text[start:])
	if end < len(text) && text[end] == '"' {
		j.at = end + 1
		return text[start:end]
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
			if !isEscaped && utf8.Valid(text[plainEnd:end]) {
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
		rest := j.text[j.at+1:]
		if end := bytes.IndexByte(rest, '"'); end >= 0 {
			// This saves a scan and a copy. An escape fails to decode, and a line break changes the length.
			value := make([]byte, base64.StdEncoding.DecodedLen(end))
			size, err := base64.StdEncoding.Decode(value, rest[:end])
			if err == nil && base64.StdEncoding.EncodedLen(size) == end {
				j.at += end + len(`""`)
				return value[:size]
			}
		}
	}
	value, err := base64.StdEncoding.DecodeString(string(j.quoted()))
	if err != nil || j.err != nil {
		j.fail()
		return nil
	}
	return value
}

func (j *jsonReader) integer() (number int64) {
	if j.takeWord("null") {
		return 0
	}
	isNegative := j.take('-')
	digits, count := j.text[j.at:], 0
	for ; count < len(digits) && digits[count]-'0' <= 9; count++ {
		digit := int64(digits[count] - '0')
		if count >= 18 && number > (math.MaxInt64-digit)/10 {
			j.fail()
			return 0
		}
		number = 10*number + digit
	}
	if j.at += count; count == 0 || count > 1 && digits[0] == '0' {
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
	number, length, isWhole := j.text[j.at:], 0, true
	for ; length < len(number); length++ {
		if c := number[length]; c-'0' > 9 {
			if c != '-' && c != '+' && c != '.' && c != 'e' && c != 'E' {
				break
			}
			isWhole = false
		}
	}
	number, j.at = number[:length], j.at+length
	if isPositive := isWhole && len(number) > 0 && number[0] != '0'; !isPositive && !json.Valid(number) {
		j.fail()
	}
}
