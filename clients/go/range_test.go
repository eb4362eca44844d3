//go:build go1.23

package gavel

import (
	"fmt"
	"testing"
)

func TestRangeTakesWatchAndEntriesAndMayBreak(t *testing.T) {
	m := newMock(t)
	m.on("GET /v1/config", responds(200, `{"revision":7,"items":[{"key":"a","value":"/w=="},{"key":"b","value":""}]}`))
	m.on("GET /v1/watch", responds(200, `{"position":"9.ab","events":[{"event":"delete","revision":8,"key":"a"},
		{"event":"delete","revision":8,"key":"b"},{"event":"put","revision":9,"key":"c","value":""}]}`))
	var seen []string
	for update, err := range m.Watch(background, "", "") {
		seen = append(seen, fmt.Sprintf("%s %s %d %v", update.Reset, update.Position, len(update.Changes), err))
		if len(seen) == 2 {
			break
		}
	}
	for entry, err := range m.Entries(background, "") {
		seen = append(seen, fmt.Sprintf("%s %x %v", entry.Key, entry.Value, err))
		break
	}
	if got := fmt.Sprintf("%q", seen); got != `["start 7.ab 2 <nil>" " 8.ab 2 <nil>" "a ff <nil>"]` {
		t.Fatal(got)
	}
}
