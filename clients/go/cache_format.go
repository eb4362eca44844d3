package gavel

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"regexp"
	"strconv"
	"strings"
)

// A cache file has the same form in the libraries of all languages. Its first line has all entries, and each further
// line has the changes of one save.

const (
	cacheFileFormat = 1
	whiteSpace      = " \t\r\n"
)

// Every library begins the file like this, so a corrupt one can still be recognised.
var cacheFileHead = regexp.MustCompile(`^\{\s*"format":\s*\d+,\s*"prefix":\s*("(?:[^"\\]|\\.)*"),\s*"revision":`)

// A savedEntry has its TTL in the form of the HTTP API, such as "90.5s".
type savedEntry struct {
	*Entry
	TTL string `json:"ttl,omitempty"`
}

func newSavedEntry(entry *Entry) savedEntry {
	saved := savedEntry{Entry: entry}
	if entry.TTL != 0 {
		saved.TTL = strconv.FormatFloat(float64(entry.TTL.Milliseconds())/1000, 'f', -1, 64) + "s"
	}
	return saved
}

func encodeFirstLine(contents Snapshot, prefix string) []byte {
	entries := make([]savedEntry, 0, contents.Len())
	contents.root.forEach(func(entry *Entry) { entries = append(entries, newSavedEntry(entry)) })
	return encodeLine(struct {
		Format   int          `json:"format"`
		Prefix   string       `json:"prefix"`
		Revision int64        `json:"revision"`
		Entries  []savedEntry `json:"entries"`
	}{cacheFileFormat, prefix, contents.revision, entries})
}

func encodeChanges(old, current Snapshot) []byte {
	line := struct {
		Revision int64        `json:"revision"`
		Entries  []savedEntry `json:"entries"`
		Deleted  []string     `json:"deleted"`
	}{current.revision, []savedEntry{}, []string{}}
	for _, change := range changesBetween(old.root, current.root) {
		if change.Entry != nil {
			line.Entries = append(line.Entries, newSavedEntry(change.Entry))
		} else {
			line.Deleted = append(line.Deleted, change.Key)
		}
	}
	return encodeLine(line)
}

func encodeLine(document any) []byte {
	var line bytes.Buffer
	_ = json.NewEncoder(&line).Encode(document) // Strings, numbers and bytes can always be encoded.
	return line.Bytes()
}

func isCacheFileOf(text []byte, prefix string) bool {
	if head := cacheFileHead.FindSubmatch(text); head != nil {
		var named string
		return json.Unmarshal(head[1], &named) == nil && named == prefix
	}
	_, err := parseCacheFile(text, prefix)
	return err == nil || len(text) == 0
}

// A cacheLine is one document of the file. Missing fields are nil or -1.
type cacheLine struct {
	format, revision int64
	prefix           *string
	entries          []*Entry
	deleted          []string
}

func (l *cacheLine) readField(j *jsonReader, name []byte) {
	if j.takeWord("null") {
		return
	}
	switch string(name) {
	case "format":
		l.format = j.integer()
	case "prefix":
		prefix := j.string()
		l.prefix = &prefix
	case "revision":
		l.revision = j.integer()
	case "entries":
		l.entries = j.entries()
	case "deleted":
		l.deleted = []string{}
		j.array(func() { l.deleted = append(l.deleted, j.string()) })
	default:
		j.skip()
	}
}

func (l *cacheLine) validate(prefix string) error {
	if l.revision < 0 || l.entries == nil {
		return errors.New("it lacks a revision or its entries")
	}
	for _, entry := range l.entries {
		if entry.Key == "" || !strings.HasPrefix(entry.Key, prefix) || entry.Value == nil {
			return fmt.Errorf("its entry for %q is invalid", entry.Key)
		}
	}
	return nil
}

func parseCacheFile(text []byte, prefix string) (Snapshot, error) {
	// After an edit, the first document may have several lines.
	j, first := &jsonReader{text: text}, cacheLine{revision: -1}
	j.object(func(name []byte) { first.readField(j, name) })
	trailing, rest, _ := bytes.Cut(text[j.at:], []byte("\n"))
	switch {
	case j.err != nil || len(bytes.Trim(trailing, whiteSpace)) > 0:
		return Snapshot{}, errors.New("it is not valid JSON of the expected form")
	case first.format != cacheFileFormat || first.prefix == nil:
		return Snapshot{}, fmt.Errorf("it is not a cache file of format %d", cacheFileFormat)
	case *first.prefix != prefix:
		return Snapshot{}, fmt.Errorf("it is for the prefix %q, not %q", *first.prefix, prefix)
	}
	if err := first.validate(prefix); err != nil {
		return Snapshot{}, err
	}
	return withLines(Snapshot{revision: first.revision, root: newTree(first.entries)}, rest, prefix)
}

// withLines ignores a last line without its newline, which is an append that was interrupted.
func withLines(contents Snapshot, rest []byte, prefix string) (Snapshot, error) {
	for len(bytes.TrimLeft(rest, whiteSpace)) > 0 {
		text, after, isComplete := bytes.Cut(rest, []byte("\n"))
		if rest = after; !isComplete {
			break
		}
		line := cacheLine{revision: -1}
		if readJSON(text, line.readField) != nil || line.deleted == nil {
			return Snapshot{}, errors.New("one of its appended lines is invalid")
		}
		if err := line.validate(prefix); err != nil {
			return Snapshot{}, err
		}
		for _, entry := range line.entries {
			contents.root = contents.root.with(entry.Key, entry)
		}
		for _, key := range line.deleted {
			contents.root = contents.root.with(key, nil)
		}
		contents.revision = line.revision
	}
	return contents, nil
}
