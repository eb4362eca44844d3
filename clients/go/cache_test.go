package gavel

import (
	"context"
	"net/http"
	"runtime"
	"strings"
	"testing"
	"time"
)

// openMockCache opens a cache of the key a, with the value "7". One poll then changes it at the revisions 8 and 9,
// as soon as the returned function is called.
func openMockCache(t *testing.T, options ...CacheOption) (_ *mock, _ *Cache, change func()) {
	m, mayChange := newMock(t), make(chan struct{})
	m.on("GET /v1/config", responds(200, `{"revision":7,"items":[{"key":"a","value":"Nw==","revision":7}]}`))
	m.on("GET /v1/watch", responds(200, `{"position":"7.ab"}`), func(w http.ResponseWriter, r *http.Request) {
		<-mayChange
		responds(200, `{"position":"9.ab","events":[{"event":"put","revision":8,"key":"a","value":"OA=="},
			{"event":"put","revision":9,"key":"a","value":"OQ=="}]}`)(w, r)
	}, hangs)
	cache, err := m.OpenCache(background, "", options...)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(cache.Close)
	return m, cache, func() { close(mayChange) }
}

func waitFor(cache *Cache, revision int64) error {
	ctx, cancel := context.WithTimeout(background, 10*time.Second)
	defer cancel()
	return cache.WaitFor(ctx, revision)
}

func TestNeitherChangesNorCallersModifyASnapshot(t *testing.T) {
	_, cache, change := openMockCache(t, OnChange(func(cache *Cache, changes []Change, _ int64) {
		changes[0].Entry.Value[0] = 'x'
		if entry, _ := cache.Get("a"); entry.Value[0] == 'x' {
			t.Error("the callback modified the cache")
		}
	}))
	before := cache.Snapshot()
	entry, _ := cache.Get("a")
	entry.Value[0], before.Entries()[0].Value[0] = 'x', 'x'
	change()
	if err := waitFor(cache, 9); err != nil {
		t.Fatal(err)
	}
	if entry, _ := before.Get("a"); string(entry.Value) != "7" || before.Revision() != 7 {
		t.Fatal(entry, before.Revision())
	}
}

func TestACacheContinuesAfterACallbackPanics(t *testing.T) {
	m, cache, change := openMockCache(t, OnChange(func(*Cache, []Change, int64) { panic("own panic") }))
	change()
	if err := waitFor(cache, 9); err != nil || !m.warnings.has("own panic") {
		t.Fatal(err)
	}
}

func TestACallbackMayCloseItsCacheWhichLeavesNoGoroutine(t *testing.T) {
	runs := func() bool {
		stacks := make([]byte, 1<<20)
		return strings.Contains(string(stacks[:runtime.Stack(stacks, true)]), "(*Cache)")
	}
	_, cache, change := openMockCache(t, CacheFile(t.TempDir()+"/cache.json"),
		OnChange(func(cache *Cache, _ []Change, _ int64) { cache.Close() }))
	await(t, "the cache's goroutines are seen", runs)
	change()
	err := waitFor(cache, 9)
	await(t, "no goroutine is left", func() bool { return !runs() })
	if asError(err).Code != "closed" || cache.State() != CacheStopped || cache.Revision() != 8 {
		t.Fatal(err, cache.State(), cache.Revision())
	}
}

func TestABlockedCallbackMakesTheCacheReportThatItIsStale(t *testing.T) {
	states, blocked := make(chan CacheState, 4), make(chan struct{})
	defer close(blocked)
	m, cache, change := openMockCache(t, OnChange(func(*Cache, []Change, int64) { <-blocked }),
		OnState(func(_ *Cache, state CacheState) { states <- state }))
	change()
	if err := waitFor(cache, 8); err != nil {
		t.Fatal(err)
	}
	m.slept.Add(int64(freshFor))
	await(t, "it is reported as stale", func() bool { return len(states) > 0 && <-states == CacheStale })
}
