package gavel

import (
	"bytes"
	"log"
	"os"
	"reflect"
	"testing"
	"time"
)

func TestACacheFileIsAppendedToUntilItMustBeReplaced(t *testing.T) {
	f := &cacheFile{path: t.TempDir() + "/cache.json", log: log.Default(), changed: make(chan struct{}, 1)}
	var contents Snapshot
	expect := func(why string, lines int, key string, value []byte) {
		t.Helper()
		change := Change{Key: key}
		if value != nil {
			ttl := time.Duration(contents.revision) * 1118 * time.Millisecond // The first key has none.
			change.Entry = &Entry{Key: key, Value: value, Revision: contents.revision + 1, TTL: ttl}
		}
		contents = contents.with(Update{Revision: contents.revision + 1, Changes: []Change{change}})
		f.save(background, func() Snapshot { return contents })
		text, _ := os.ReadFile(f.path)
		loaded, _, err := f.load()
		if bytes.Count(text, []byte("\n")) != lines || loaded.revision != contents.revision ||
			!reflect.DeepEqual(loaded.Entries(), contents.Entries()) {
			t.Fatalf("%s: %v\n%.500s", why, err, text)
		}
	}
	expect("the first save", 1, "a", []byte("1"))
	expect("a put", 2, "b", []byte("2"))
	expect("a deletion", 3, "a", nil)
	expect("a large change", 1, "c", make([]byte, leastAppended))
	expect("a smaller change", 2, "d", make([]byte, leastAppended*7/8))
	contents.load++
	expect("a reload", 1, "a", []byte("3"))
	text, _ := os.ReadFile(f.path)
	os.WriteFile(f.path+".new", text, 0o600)
	os.Rename(f.path+".new", f.path)
	expect("another file", 1, "a", []byte("4"))
	os.Truncate(f.path, 0)
	expect("another size", 1, "a", []byte("5"))
}

func TestACacheFileWithAnInvalidTTLIsRejected(t *testing.T) {
	for ttl, isValid := range map[string]bool{`"3600.0s"`: true, `null`: true, `"soon"`: false, `60`: false} {
		text := `{"format":1,"prefix":"","revision":1,"entries":[{"key":"a","value":"","ttl":` + ttl + "}]}\n"
		if _, err := parseCacheFile([]byte(text), ""); (err == nil) != isValid {
			t.Error(ttl, err)
		}
	}
}
