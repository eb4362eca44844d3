package gavel

import (
	"context"
	"sync"
	"time"
	"unicode/utf8"
)

const (
	// streamInterval lets many subscribers that join together cause few streams.
	streamInterval = 50 * time.Millisecond
	// While streams fail, subscribers poll for a time between these two.
	firstFeedPause   = time.Second
	longestFeedPause = time.Minute
	// mostUnwantedBytes limits the changes that a stream may bring for subscribers that have left.
	mostUnwantedBytes = 1 << 20
)

// A feed serves all caches, watches, observers and registrations of a client with one stream at a time. It reports no
// errors: if it cannot serve its subscribers, it ends their subscriptions, and their own polls find the cause.
type feed struct {
	client *Client

	mutex   sync.Mutex
	index   subscriptionIndex
	waiting map[*subscription]bool // These are woken when the revision advances.
	history string                 // All subscribers are in this cluster history.
	stop    context.CancelFunc     // This is nil without subscribers.
	stream  *stream
	// alarm sets isLate when the latest confirmation gets old. It stands in for the timers of all idle caches.
	alarm  *time.Timer
	isLate bool

	pause    time.Duration
	failedAt time.Time
}

func newFeed(c *Client) *feed {
	return &feed{client: c, index: newSubscriptionIndex(), waiting: map[*subscription]bool{}}
}

// subscribe continues after a poll that was current. It returns nil if the subscriber must go on polling.
func (f *feed) subscribe(p *poller, polled delivery) *subscription {
	f.mutex.Lock()
	defer f.mutex.Unlock()
	history := historyOf(polled.position)
	// JSON would turn invalid UTF-8 into another name.
	if time.Since(f.failedAt) < f.pause || f.stop != nil && history != f.history || !utf8.ValidString(p.filter.name) {
		return nil
	}
	s := &subscription{feed: f, filter: p.filter, wake: make(chan struct{}, 1), isBusy: true}
	s.pending.progress = progress{revisionOf(polled.position), polled.sent}
	f.index.add(s)
	switch st, at := f.stream, (route{p.members.clone(), p.silence}); {
	case f.stop == nil:
		var running context.Context
		running, f.stop = context.WithCancel(context.Background())
		f.history = history
		go f.run(running, at)
	case st == nil:
	case st.revision <= s.pending.revision && st.filters.covers(s.filter):
		s.stream = st
	default:
		st.requestSuccessor(at)
	}
	return s
}

// run opens one stream after the other, until the last subscription has ended.
func (f *feed) run(ctx context.Context, at route) {
	for st := f.newStream(ctx, at); st != nil; st = f.newStream(ctx, at) {
		at = f.finish(st, st.follow())
		pause(ctx, streamInterval-time.Since(st.created), nil)
	}
}

// newStream returns a stream for all subscriptions, or nil if the feed has stopped.
func (f *feed) newStream(ctx context.Context, at route) *stream {
	f.mutex.Lock()
	defer f.mutex.Unlock()
	if ctx.Err() != nil {
		return nil
	}
	st := &stream{feed: f, route: at, tried: at.members, filters: filterSet{}, created: time.Now()}
	st.ctx, st.cancel = context.WithCancel(ctx)
	f.index.forEach(func(s *subscription) {
		if s.moveTo(st); len(st.filters) == 0 || s.pending.revision < st.revision {
			st.revision = s.pending.revision
		}
		st.filters[s.filter] = true
	})
	st.since, f.stream = positionAt(st.revision, "."+f.history), st
	return st
}

// finish handles the end of a stream, and returns the route of the next one.
func (f *feed) finish(st *stream, cause error) route {
	f.mutex.Lock()
	defer f.mutex.Unlock()
	wasReplaced := st.ctx.Err() != nil
	st.cancel()
	switch {
	case f.stream != st:
	case !st.isConfirmed || cause == errInterrupted:
		if !st.isConfirmed {
			f.failedAt, f.pause = time.Now(), shorter(longer(2*f.pause, firstFeedPause), longestFeedPause)
		}
		f.index.forEach(func(s *subscription) { f.remove(s, st.tried) })
	case wasReplaced:
		return *st.successor
	case asError(cause).isSilence():
		f.index.forEach(func(s *subscription) { s.pending.outage = cause })
		f.setLate(true)
	case cause == errLate:
		f.setLate(true)
	}
	return st.route
}

// publish hands over the events of whole revisions, and advances the stream. A confirmation may be the zero time.
func (f *feed) publish(st *stream, events []event, reached progress) {
	f.mutex.Lock()
	defer f.mutex.Unlock()
	for _, e := range events {
		if f.stream == st {
			f.dispatch(st, e)
		}
	}
	if f.stream != st {
		return
	}
	if reached.revision > st.revision {
		for s := range f.waiting {
			delete(f.waiting, s)
			signal(s.wake)
		}
	}
	if st.include(reached); !reached.confirmed.awake.IsZero() {
		f.recordConfirmation(st)
	}
}

// The caller of the following methods must hold the mutex.

func (f *feed) dispatch(st *stream, e event) {
	st.matches = f.index.appendMatches(st.matches[:0], e.Key)
	if len(st.matches) == 0 {
		if st.unwantedBytes += e.size(); st.unwantedBytes > mostUnwantedBytes {
			st.requestSuccessor(st.route)
		}
	}
	e.isShared = len(st.matches) > 1
	for _, s := range st.matches {
		switch {
		case s.stream != st || e.Revision <= s.pending.revision:
		case s.hasRoomFor(e):
			s.enqueue(e)
		default:
			f.remove(s, st.tried)
		}
	}
}

func (f *feed) recordConfirmation(st *stream) {
	if !st.isConfirmed {
		st.isConfirmed, f.pause = true, 0
		st.scheduleReplacement()
	}
	if f.isLate {
		f.setLate(false)
	}
	left := oldestConfirmation - f.client.since(st.confirmed)
	if f.alarm != nil {
		f.alarm.Reset(left)
		return
	}
	f.alarm = time.AfterFunc(left, func() {
		f.mutex.Lock()
		defer f.mutex.Unlock()
		f.setLate(f.stop != nil)
	})
}

func (f *feed) setLate(isLate bool) {
	f.isLate = isLate
	f.index.forEach(func(s *subscription) { signal(s.wake) })
}

// remove ends a subscription. Its subscriber still gets what has been queued.
func (f *feed) remove(s *subscription, fallback *members) {
	if s.fallback != nil {
		return
	}
	s.moveTo(nil)
	s.fallback = fallback
	signal(s.wake)
	delete(f.waiting, s)
	if f.index.remove(s); f.index.isEmpty() {
		f.stop()
		f.stop, f.stream, f.isLate = nil, nil, false
		if f.alarm != nil {
			f.alarm.Stop()
		}
	}
}
