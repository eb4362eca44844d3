package gavel

import (
	"context"
	"errors"
	"sync"
	"time"
)

const (
	// freshFor is how long a cache stays ready, from the time at which it was last known to be current.
	freshFor = 4500 * time.Millisecond
	// fileWait is how long a cache with a valid file waits for the cluster.
	fileWait = 2 * time.Second
)

// A CacheState says whether the contents of a Cache are current.
type CacheState string

// These are the states of a Cache.
const (
	// CacheReady means that the cache has every write that was completed more than 4.5 s ago.
	CacheReady CacheState = "ready"
	// CacheStale means that the contents are consistent, but may be outdated.
	CacheStale CacheState = "stale"
	// CacheStopped means that the cache was closed. It keeps its last contents.
	CacheStopped CacheState = "stopped"
)

// A Cache is a local copy of the keys with a prefix. Its contents always equal the prefix at one revision. It
// retries through outages, compaction, denials and credential renewals until Close. It is safe for concurrent use.
type Cache struct {
	cacheConfig
	client    *Client
	prefix    string
	poller    *poller
	file      *cacheFile // This is nil without CacheFile.
	stop      context.CancelFunc
	closing   sync.Once
	callbacks callbackQueue
	firstLoad chan struct{} // This is signalled when a load succeeds or is rejected.

	mutex     sync.Mutex
	contents  Snapshot
	monitor   *time.Timer // This reports staleness even while a poll or a callback is blocked.
	advanced  chan struct{}
	confirmed *stamp     // This is nil until the cluster has provided a snapshot.
	reported  CacheState // This is empty while the cache is being opened.
	failure   error
}

// OpenCache loads the keys with a prefix and keeps them current. The caller must close the result; cancelling ctx
// only stops the opening.
//
// It returns ErrUnavailable if no snapshot arrives within the OpenTimeout. An invalid prefix, a denial or a bad file
// is returned at once. If the caller may read only a part of the prefix, the code is "partial-rights".
func (c *Client) OpenCache(ctx context.Context, prefix string, options ...CacheOption) (*Cache, error) {
	cache := &Cache{cacheConfig: cacheConfig{timeout: usualPatience}, client: c, prefix: prefix,
		callbacks: callbackQueue{client: c}, firstLoad: make(chan struct{}, 1)}
	cache.poller = c.newPoller(filter{name: prefix}, func(err error, _ time.Duration) { cache.recordFailure(err) })
	cache.poller.isForCache = true
	for _, option := range options {
		option(&cache.cacheConfig)
	}
	wait, hasSaved := cache.timeout, false
	if cache.path != "" {
		cache.file = &cacheFile{path: cache.path, prefix: prefix, log: c.log, changed: make(chan struct{}, 1)}
		var err error
		if cache.contents, hasSaved, err = cache.file.load(); err != nil {
			return nil, err
		} else if hasSaved {
			wait = shorter(wait, fileWait)
		}
	}
	var running context.Context
	running, cache.stop = context.WithCancel(context.Background())
	go cache.follow(running)
	if err := cache.finishOpening(pause(ctx, wait, cache.firstLoad), hasSaved); err != nil {
		cache.stop()
		return nil, err
	}
	if cache.file != nil {
		if !hasSaved {
			cache.file.save(running, cache.Snapshot) // The next cache with this path must find it taken.
		}
		go cache.file.saveChanges(running, cache.Snapshot)
	}
	return cache, nil
}

func (c *Cache) finishOpening(cancelled error, hasSaved bool) error {
	c.mutex.Lock()
	defer c.mutex.Unlock()
	switch {
	case errors.Is(cancelled, context.Canceled):
		return cancelled
	case asError(c.failure).Status == 400: // A cache with an invalid prefix would stay stale forever.
		return c.failure
	case c.confirmed != nil || hasSaved:
		c.open()
		c.monitor = time.AfterFunc(0, c.checkState)
		return nil
	case c.failure != nil && cancelled != nil:
		late := *asError(c.failure)
		late.cause = cancelled
		return &late
	case c.failure != nil:
		return c.failure
	}
	late := failure(ErrUnavailable, "unreachable", "no member provided a snapshot of %q in time", c.prefix)
	late.cause = cancelled
	return late
}

// Get returns the entry for a full key, and whether it exists. Use Snapshot to read several keys at one revision.
func (c *Cache) Get(key string) (Entry, bool) {
	c.mutex.Lock()
	contents := c.contents
	c.mutex.Unlock()
	return contents.Get(key)
}

// Snapshot returns the current contents. Later changes do not affect the result.
func (c *Cache) Snapshot() Snapshot {
	c.mutex.Lock()
	defer c.mutex.Unlock()
	c.catchUp()
	return c.contents
}

// Revision returns the revision of the contents. Within one cluster history it never decreases.
func (c *Cache) Revision() int64 { return c.Snapshot().revision }

// State computes the state from the clock, so it is also correct after the process was paused.
func (c *Cache) State() CacheState {
	c.mutex.Lock()
	defer c.mutex.Unlock()
	return c.updateState()
}

// Err returns why the cache is stale. It returns nil in the other states, and if the cause is not known.
func (c *Cache) Err() error {
	c.mutex.Lock()
	defer c.mutex.Unlock()
	if c.updateState() != CacheStale {
		return nil
	}
	return c.failure
}

// WaitFor waits until the cache has reached a revision, such as that of a Put. It returns the error of ctx, or the
// code "closed" if the cache is closed first. The contents of a CacheFile do not count, because they may be from
// another cluster.
func (c *Cache) WaitFor(ctx context.Context, revision int64) error {
	for {
		c.mutex.Lock()
		if c.advanced == nil {
			c.advanced = make(chan struct{})
		}
		c.catchUp()
		reached, state, advanced := c.contents.revision, c.reported, c.advanced
		isLoaded := c.confirmed != nil
		c.mutex.Unlock()
		if isLoaded && reached >= revision {
			return nil
		}
		if state == CacheStopped {
			return failure(nil, "closed", "the cache of %q was closed at revision %d", c.prefix, reached)
		}
		if s := c.poller.subscription.Load(); s != nil {
			s.wakeAfter(reached)
		}
		if err := pause(ctx, forever, advanced); err != nil {
			return err
		}
	}
}

// Close stops the cache and writes its file. It may be called more than once, and does not wait for callbacks.
func (c *Cache) Close() {
	c.closing.Do(func() {
		c.stop()
		c.mutex.Lock()
		c.catchUp()
		c.report(CacheStopped)
		c.wakeWaiters()
		wasLoaded := c.confirmed != nil
		c.mutex.Unlock()
		if c.file != nil && wasLoaded {
			c.file.save(context.Background(), c.Snapshot)
		}
	})
}

// follow loads a snapshot and applies the changes after it, until ctx is done.
func (c *Cache) follow(ctx context.Context) {
	defer c.poller.close()
	for position, rest := "", firstPause; ctx.Err() == nil; {
		var next delivery
		var err error
		if position == "" {
			if next, err = c.poller.snapshot(ctx); err == nil {
				c.replace(next)
			}
		} else if next, err = c.poller.next(ctx, position, c.nextWait()); err == nil {
			c.apply(next)
			rest = firstPause
		}
		if err == nil {
			position = next.position
			continue
		}
		if isHistoryGone(err) {
			position = ""
		}
		c.recordFailure(err)
		signal(c.firstLoad)
		pause(ctx, rest, nil)
		rest = shorter(2*rest, longestPause)
	}
}

// nextWait is 0 if the cache is stale, or could become stale during a wait.
func (c *Cache) nextWait() time.Duration {
	c.mutex.Lock()
	defer c.mutex.Unlock()
	if c.freshness() < pollWait+time.Second {
		return 0
	}
	return pollWait
}

func (c *Cache) recordFailure(err error) {
	c.mutex.Lock()
	defer c.mutex.Unlock()
	if err != nil {
		c.failure = err
	}
}

// replace swaps in a snapshot. It was read after the poll of its delivery, so it is at least as current.
func (c *Cache) replace(loaded delivery) {
	entries := make([]*Entry, 0, len(loaded.updates)*len(loaded.updates[0].Changes))
	for _, page := range loaded.updates {
		for _, change := range page.Changes {
			entries = append(entries, change.Entry)
		}
	}
	contents := Snapshot{revision: revisionOf(loaded.position), root: newTree(entries)}
	c.publish(contents.revision, func() func() []Change {
		old := c.contents
		c.contents, c.contents.load = contents, old.load+1
		c.confirm(loaded.sent)
		if c.reported == "" {
			c.open()
			return func() []Change { return nil }
		}
		return func() []Change { return changesBetween(old.root, contents.root) }
	})
}

func (c *Cache) apply(next delivery) {
	for _, update := range next.updates {
		c.publish(update.Revision, func() func() []Change {
			c.contents = c.contents.with(update)
			return func() []Change { return update.Changes }
		})
	}
	c.mutex.Lock()
	defer c.mutex.Unlock()
	c.advance(revisionOf(next.position))
	if next.isCurrent {
		c.confirm(next.sent)
	}
	c.scheduleCheck()
	c.wakeWaiters() // A waiter whose revision has not been reached asks the feed to wake the cache again.
}

// publish changes the contents under the mutex, unless the cache is closed. It then reports the changes, which are
// listed only if a callback needs them.
func (c *Cache) publish(revision int64, change func() (list func() []Change)) {
	c.mutex.Lock()
	if c.reported == CacheStopped {
		c.mutex.Unlock()
		return
	}
	if c.file != nil {
		signal(c.file.changed) // The writer needs the mutex, so it sees the change.
	}
	list := change()
	c.wakeWaiters()
	if c.onChange == nil {
		c.mutex.Unlock()
		return
	}
	c.scheduleCheck()
	c.mutex.Unlock()
	changes := list()
	for i, each := range changes {
		if each.Entry != nil {
			changes[i].Entry = each.Entry.clone()
		}
	}
	if len(changes) > 0 {
		c.client.runCallback(func() { c.onChange(c, changes, revision) })
	}
}

// checkState is not repeated while the feed guards the cache, so that idle caches need no timers.
func (c *Cache) checkState() {
	c.mutex.Lock()
	defer c.mutex.Unlock()
	if isGuarded := c.catchUp(); c.updateState() != CacheReady || !isGuarded {
		c.scheduleCheck()
	}
}

// The caller of the following methods must hold the mutex.

// open sets the initial state, which is not a transition.
func (c *Cache) open() {
	if c.reported != "" {
		return
	}
	if c.reported = c.stateByClock(); c.reported == CacheStale {
		c.warnOfStaleness()
	}
	signal(c.firstLoad)
}

func (c *Cache) scheduleCheck() {
	if c.monitor == nil || c.reported == CacheStopped {
		return
	}
	rest := time.Second // A timer does not advance while the machine is suspended.
	if c.reported == CacheReady {
		rest = shorter(rest, c.freshness())
	}
	c.monitor.Reset(rest)
}

// catchUp takes over the bookmarks of the feed, which wake no cache. It reports whether the feed will wake this one
// before it becomes stale.
func (c *Cache) catchUp() (isGuarded bool) {
	s := c.poller.subscription.Load()
	if s == nil || c.reported == CacheStopped {
		return false
	}
	applied, isGuarded := s.progress()
	c.advance(applied.revision)
	c.recordConfirmation(applied.confirmed)
	return isGuarded
}

func (c *Cache) advance(revision int64) {
	if revision > c.contents.revision && c.reported != CacheStopped {
		c.contents.revision = revision
	}
}

func (c *Cache) recordConfirmation(at stamp) {
	if c.confirmed == nil || at.awake.After(c.confirmed.awake) {
		kept := at
		c.confirmed, c.failure = &kept, nil
	}
}

// freshness returns how much longer the cache is ready.
func (c *Cache) freshness() time.Duration {
	c.catchUp()
	if c.confirmed == nil {
		return 0
	}
	return freshFor - c.client.since(*c.confirmed)
}

func (c *Cache) stateByClock() CacheState {
	if c.freshness() > 0 {
		return CacheReady
	}
	return CacheStale
}

func (c *Cache) confirm(sent stamp) {
	c.updateState() // The cache may have become stale unobserved.
	c.recordConfirmation(sent)
	c.updateState()
}

func (c *Cache) updateState() CacheState {
	if state := c.stateByClock(); state != c.reported && c.reported != "" && c.reported != CacheStopped {
		c.report(state)
	}
	return c.reported
}

func (c *Cache) report(state CacheState) {
	if c.reported = state; state == CacheStale {
		c.warnOfStaleness()
	}
	if c.onState != nil {
		c.callbacks.add(func() { c.onState(c, state) })
	}
	c.scheduleCheck()
}

func (c *Cache) warnOfStaleness() {
	why := "no member has confirmed its contents in time"
	if c.failure != nil {
		why = c.failure.Error()
	}
	go c.client.log.Printf("gavel: the cache of %q is stale: %s", c.prefix, why)
}

func (c *Cache) wakeWaiters() {
	if c.advanced != nil {
		close(c.advanced)
		c.advanced = nil
	}
}
