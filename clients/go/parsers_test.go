package gavel

import (
	"bufio"
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"math/rand"
	"reflect"
	"strings"
	"testing"
	"testing/iotest"
)

// forEachMutation passes the sample, and then seeded variations of it.
func forEachMutation(sample string, check func(text []byte)) {
	pieces := strings.Fields(`" \ { } [ ] , : - . e 0 9 = A null true \" \u00e9 \ud800 \n é 99999999999999999999`)
	pieces = append(pieces, "", "", " ", "\n", "\r\n", "\n\n\n\n", "\xff", "\x00")
	chance := rand.New(rand.NewSource(1))
	check([]byte(sample))
	for i := 0; i < 20_000; i++ {
		text := sample
		for edits := 1 + chance.Intn(2); edits > 0; edits-- {
			at := chance.Intn(len(text) - 2)
			text = text[:at] + pieces[chance.Intn(len(pieces))] + text[at+chance.Intn(3):]
		}
		check([]byte(text))
	}
}

func TestAPageIsDecodedAsEncodingJSONWould(t *testing.T) {
	forEachMutation(`{"revision":17,"items":[{"key":"a/ü\"","value":"AAEC/w+9azAZ09AAEC/w+9Zz/w==","content_type":"text/plain","revision":3,
		"version":-10,"x":[1.5e3,{"y":null},false,"\t",0]},{"key":"b","value":"","content_type":null},{"key":"c","value":"QUI=","content_type":"x"},{"value":"QU\/D"}],
		"next_cursor":"abc"}`, func(text []byte) {
		// With a map, names are case-sensitive.
		var document map[string]json.RawMessage
		var items []map[string]json.RawMessage
		var want page
		isValid := json.Unmarshal(text, &document) == nil
		read := func(from json.RawMessage, into any) {
			isValid = isValid && (from == nil || json.Unmarshal(from, into) == nil)
		}
		read(document["revision"], &want.revision)
		read(document["next_cursor"], &want.nextCursor)
		if read(document["items"], &items); items != nil {
			want.entries = []*Entry{}
		}
		for _, item := range items {
			e := &Entry{}
			for name, into := range map[string]any{"key": &e.Key, "value": &e.Value, "content_type": &e.ContentType,
				"revision": &e.Revision, "version": &e.Version} {
				read(item[name], into)
			}
			want.entries = append(want.entries, e)
		}
		if got, err := decodePage(text); (err == nil) != isValid || isValid && !reflect.DeepEqual(got, want) {
			t.Fatalf("%q: got %v, %v", text, got, err)
		}
	})
}

func TestDeepNestingIsAnErrorAndNoCrash(t *testing.T) {
	if _, err := decodePage([]byte(`{"x":` + strings.Repeat("[", 1<<20))); err == nil {
		t.Fatal("it was accepted")
	}
}

// expectSameInPieces compares the results of a parser that gets a text at once, and byte by byte.
func expectSameInPieces(t *testing.T, sample, want string, parse func(io.Reader) string) {
	if got := parse(strings.NewReader(sample)); got != want {
		t.Fatal(got)
	}
	forEachMutation(sample, func(text []byte) {
		if whole, pieces := parse(bytes.NewReader(text)), parse(iotest.OneByteReader(bytes.NewReader(text))); whole != pieces {
			t.Fatalf("%q: %s differs from %s", text, whole, pieces)
		}
	})
}

func TestPartsAreParsedWhereverTheyAreSplit(t *testing.T) {
	expectSameInPieces(t, "HTTP/1.1 200 OK\r\nGavel-Part: 1\r\nETag: \"7\"\r\nContent-Length: 4\r\n\r\n\r\n\r\n"+
		"HTTP/1.1 204 No Content\r\nGavel-Part: 0\r\n\r\n", `1 200 "7" "\r\n\r\n", 0 204  "", EOF`, func(from io.Reader) (all string) {
		for in := bufio.NewReaderSize(from, 256); ; {
			index, got, err := readPart(in)
			if err != nil {
				return all + err.Error()
			}
			all += fmt.Sprintf("%d %d %s %q, ", index, got.status, got.header.Get("Etag"), got.body)
		}
	})
}

func TestEventsAreGroupedByRevisionWhereverTheyAreSplit(t *testing.T) {
	const sample = "event: put\ndata: {\"revision\":8,\"key\":\"a\",\"value\":\"OA==\"}\n\n:\n" +
		"event: delete\ndata: {\"revision\":8,\"key\":\"b\"}\nid: 8.ab\n\n:\n" +
		"event: bookmark\ndata: {\"revision\":9,\"confirmed_ms\":1503}\nid: 9.ab\n\n" +
		"event: put\ndata: {\"revision\":10,\"key\":\"incomplete\",\"value\":\"\"}\nid: 10.ab\n"
	expectSameInPieces(t, sample, "a=8 true, b= false, 8 0s; 0 0s; 9 1.503s; EOF", func(from io.Reader) (all string) {
		for in := (&eventReader{in: bufio.NewReaderSize(from, 32)}); ; {
			m, err := in.next()
			if err != nil {
				return all + err.Error()
			}
			for _, e := range m.events {
				all += fmt.Sprintf("%s=%s %v, ", e.Key, e.Value, e.isPut)
			}
			all += fmt.Sprintf("%d %v; ", m.revision, m.confirmedAfter)
		}
	})
}

func TestACacheFileIsAcceptedOnlyIfItsCompleteLinesAreJSON(t *testing.T) {
	const sample = `{"format":1,"prefix":"a","revision":1,"entries":[{"key":"a1","value":""}]}` + "\n" +
		`{"revision":2,"entries":[{"key":"a2","value":"OA=="}],"deleted":["a1"]}` + "\n" + `{"revision":3,"entr`
	if got, err := parseCacheFile([]byte(sample), "a"); err != nil || got.revision != 2 || got.Len() != 1 || got.root.get("a2") == nil {
		t.Fatal(got, err)
	}
	forEachMutation(sample, func(text []byte) {
		if _, err := parseCacheFile(text, "a"); err != nil {
			return
		}
		lines := json.NewDecoder(bytes.NewReader(text[:bytes.LastIndexByte(text, '\n')+1]))
		for lines.More() {
			if err := lines.Decode(new(json.RawMessage)); err != nil {
				t.Fatalf("%q: %v", text, err)
			}
		}
	})
}
