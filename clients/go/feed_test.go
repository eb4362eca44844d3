package gavel

import (
	"context"
	"encoding/base64"
	"fmt"
	"io"
	"net/http"
	"testing"
	"time"
)

const (
	polling   = "GET /v1/watch"
	streaming = "POST /v1/watch"
)

func confirmation(revision, milliseconds int) string {
	return fmt.Sprintf("event: bookmark\ndata: {\"confirmed_ms\":%d}\nid: %d.ab\n\n", milliseconds, revision)
}

func putEvent(revision int, key string, value []byte) string {
	return fmt.Sprintf("event: put\ndata: {\"revision\":%d,\"key\":%q,\"value\":%q}\nid: %[1]d.ab\n\n",
		revision, key, base64.StdEncoding.EncodeToString(value))
}

// newStreamingMock has no keys at revision 7. It confirms each stream, and then sends the texts from the channel.
func newStreamingMock(t *testing.T) (*mock, chan<- string) {
	m, texts := newMock(t), make(chan string)
	m.on("GET /v1/config", responds(200, `{"revision":7,"items":[]}`))
	m.on(polling, func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Query().Get("wait") != "0ms" {
			time.Sleep(10 * time.Millisecond)
		}
		fmt.Fprintf(w, `{"position":%q}`, either(r.URL.Query().Get("since"), "7.ab"))
	})
	m.on(streaming, func(w http.ResponseWriter, r *http.Request) {
		for text := confirmation(7, 0); ; {
			io.WriteString(w, text)
			w.(http.Flusher).Flush()
			select {
			case text = <-texts:
			case <-r.Context().Done():
				return
			}
		}
	})
	return m, texts
}

func (m *mock) openServedCache(t *testing.T, prefix string, options ...CacheOption) *Cache {
	cache, err := m.OpenCache(background, prefix, options...)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(cache.Close)
	await(t, "the feed serves the cache", func() bool {
		cache.mutex.Lock()
		defer cache.mutex.Unlock()
		return cache.catchUp()
	})
	return cache
}

func TestCoveredCachesShareAStreamAndTakeItsBookmarksWithoutBeingWoken(t *testing.T) {
	m, texts := newStreamingMock(t)
	all, some := m.openServedCache(t, ""), m.openServedCache(t, "a/")
	polls := m.times(polling)
	texts <- putEvent(8, "a/1", nil) + putEvent(9, "b", nil) + confirmation(12, 1)
	await(t, "both report the bookmark", func() bool { return all.Revision() == 12 && some.Revision() == 12 })
	go func() { texts <- confirmation(13, 2) }()
	if err := waitFor(some, 13); err != nil || all.Snapshot().Len() != 2 || some.Snapshot().Len() != 1 ||
		m.times(streaming) != 1 || m.times(polling) != polls {
		t.Fatal(err, all.Snapshot().Entries(), some.Snapshot().Entries(), m.times(streaming), m.times(polling))
	}
}

func TestAConfirmationThatArrivesLateDoesNotKeepACacheReady(t *testing.T) {
	m, texts := newStreamingMock(t)
	states := make(chan CacheState, 4)
	cache := m.openServedCache(t, "", OnState(func(_ *Cache, state CacheState) { states <- state }))
	m.on(streaming, hangs)
	m.on(polling, hangs)
	m.slept.Add(int64(2 * freshFor))
	texts <- confirmation(8, 1500)
	await(t, "it is reported as stale", func() bool { return len(states) > 0 && <-states == CacheStale })
	await(t, "the stream is opened again", func() bool { return m.times(streaming) == 2 })
	if cache.Revision() != 8 || cache.State() != CacheStale {
		t.Fatal(cache.Revision(), cache.State())
	}
}

func TestASubscriberThatDoesNotConsumeLeavesTheFeedAndMissesNothing(t *testing.T) {
	m, texts := newStreamingMock(t)
	ctx, cancel := context.WithTimeout(background, time.Minute)
	defer cancel()
	cache, p := m.openServedCache(t, ""), m.newPoller(filter{}, func(error, time.Duration) {})
	defer p.close()
	if _, err := p.next(ctx, "7.ab", 0); err != nil {
		t.Fatal(err)
	}
	for revision := 8; revision <= 10; revision++ {
		texts <- putEvent(revision, "a", make([]byte, longestQueue/2))
		if err := waitFor(cache, int64(revision)); err != nil {
			t.Fatal(err)
		}
	}
	queued, err := p.next(ctx, "7.ab", 0)
	if err != nil || len(queued.updates) != 2 || queued.position != "9.ab" {
		t.Fatal(err, len(queued.updates), queued.position)
	}
	polls := m.times(polling)
	if polled, err := p.next(ctx, queued.position, 0); err != nil || polled.position != "9.ab" || m.times(polling) != polls+1 {
		t.Fatal(err, polled.position)
	}
}

func TestSubscribersPollWhileAMemberRejectsTheStream(t *testing.T) {
	m, texts := newStreamingMock(t)
	m.openServedCache(t, "")
	m.on(streaming, responds(405, `{"code":"method-not-allowed"}`))
	polls := m.times(polling)
	texts <- "event: access\ndata: {}\n\n"
	await(t, "the cache polls", func() bool { return m.times(polling) > polls+20 })
	if m.times(streaming) > 10 {
		t.Fatal(m.times(streaming))
	}
}

func TestTheNextPageIsRequestedWhileThisOneIsUsed(t *testing.T) {
	m := newMock(t)
	m.on("GET /v1/config", func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Link", `</v1/config?prefix=&cursor=c1>; rel="next"`)
		io.WriteString(w, `{"items":[{"key":"a"}],"next_cursor":"c1"}`)
	}, responds(200, `{"items":[{"key":"b"}]}`))
	keys := ""
	m.Entries(background, "")(func(entry Entry, err error) bool {
		await(t, "the second page is requested", func() bool { return m.times("GET /v1/config") == 2 })
		keys += entry.Key
		return err == nil
	})
	if keys != "ab" {
		t.Fatal(keys)
	}
}
