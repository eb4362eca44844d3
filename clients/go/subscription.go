package gavel

import (
	"context"
	"errors"
)

// longestQueue is the size in bytes above which a subscriber gets no further revision, and polls instead.
const longestQueue = 4 << 20

var errUnsubscribed = errors.New("the subscriber must poll")

// A progress says that all matching changes up to a revision are included, and so is every write that was completed
// before the time confirmed.
type progress struct {
	revision  int64
	confirmed stamp
}

func (p *progress) include(other progress) {
	if other.revision > p.revision {
		p.revision = other.revision
	}
	if other.confirmed.awake.After(p.confirmed.awake) {
		p.confirmed = other.confirmed
	}
}

// news is what a subscriber gets at one time.
type news struct {
	progress
	events     []event
	outage     error // A member has gone silent since the previous news.
	hasContact bool
}

// A subscription is one subscriber's place in the feed. The feed's mutex guards it. A bookmark changes only the stream,
// and the subscription takes over that progress when somebody asks for it.
type subscription struct {
	feed   *feed
	filter filter
	wake   chan struct{}

	stream      *stream // This is nil until a stream covers the subscription, and after its end.
	pending     news    // The subscriber has not taken this yet. Its progress never decreases.
	queuedBytes int
	applied     progress
	isBusy      bool // The subscriber is applying what it has got.

	// fallback is set when the subscription ends. The subscriber's polls begin at that member.
	fallback      *members
	hasSeenTheEnd bool
}

// take waits for news. Calling it means that the previous news have been applied.
func (s *subscription) take(ctx context.Context) (news, error) {
	f := s.feed
	f.mutex.Lock()
	s.isBusy = false
	hasEnded := s.hasSeenTheEnd
	f.mutex.Unlock()
	if hasEnded {
		return news{}, errUnsubscribed
	}
	select {
	case <-s.wake:
	case <-ctx.Done():
	}
	if err := ctx.Err(); err != nil {
		return news{}, err
	}
	f.mutex.Lock()
	defer f.mutex.Unlock()
	s.synchronise()
	taken := s.pending
	taken.hasContact = s.isServed()
	s.pending, s.queuedBytes, s.isBusy, s.hasSeenTheEnd = news{progress: taken.progress}, 0, true, s.fallback != nil
	return taken, nil
}

// progress returns what the subscriber has applied. If it is guarded, the feed wakes it before that is too old.
func (s *subscription) progress() (applied progress, isGuarded bool) {
	s.feed.mutex.Lock()
	defer s.feed.mutex.Unlock()
	s.synchronise()
	return s.applied, s.isIdle() && s.isServed()
}

// wakeAfter makes take return when the feed has passed a revision, even without a matching change.
func (s *subscription) wakeAfter(revision int64) {
	s.feed.mutex.Lock()
	defer s.feed.mutex.Unlock()
	if s.synchronise(); s.pending.revision > revision {
		signal(s.wake)
	} else if s.fallback == nil {
		s.feed.waiting[s] = true
	}
}

// cancel ends the subscription without a last delivery.
func (s *subscription) cancel() {
	s.feed.mutex.Lock()
	defer s.feed.mutex.Unlock()
	s.feed.remove(s, s.feed.client.members)
	s.hasSeenTheEnd = true
}

// The caller of the following methods must hold the feed's mutex.

func (s *subscription) isIdle() bool { return !s.isBusy && len(s.pending.events) == 0 }

func (s *subscription) isServed() bool {
	return s.stream != nil && s.stream.isConfirmed && !s.feed.isLate
}

func (s *subscription) synchronise() {
	if s.stream != nil {
		s.pending.include(s.stream.progress)
	}
	if s.isIdle() {
		s.applied = s.pending.progress
	}
}

func (s *subscription) moveTo(to *stream) {
	s.synchronise()
	s.stream = to
}

// hasRoomFor is true for the rest of a revision that has been begun.
func (s *subscription) hasRoomFor(e event) bool {
	return s.queuedBytes < longestQueue || s.pending.events[len(s.pending.events)-1].Revision == e.Revision
}

func (s *subscription) enqueue(e event) {
	s.synchronise()
	s.pending.events, s.queuedBytes = append(s.pending.events, e), s.queuedBytes+e.size()
	signal(s.wake)
}

// size estimates the memory that the event takes.
func (e event) size() int { return len(e.Key) + len(e.Value) + 128 }
