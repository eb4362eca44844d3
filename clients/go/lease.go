package gavel

import (
	"context"
	"fmt"
	"time"
)

// mostKeepAlives limits the keep-alives that a client sends at once. Thousands of sessions would otherwise each
// open a connection, and the TLS handshakes would delay all of them.
const mostKeepAlives = 128

// longestKeepAliveInterval lets a session learn the new addresses from a member that is being removed.
const longestKeepAliveInterval = 5 * time.Second

// keepAliveTicks divides the interval between two keep-alives.
const keepAliveTicks = 20

// The following ages of the lease are measured from when the last confirmed keep-alive was sent.
func (s *Session) dueAt() time.Duration      { return shorter(s.ttl/3, longestKeepAliveInterval) }
func (s *Session) jeopardyAt() time.Duration { return s.ttl / 2 }
func (s *Session) lostAt() time.Duration     { return s.ttl * 3 / 4 }
func (s *Session) exitAt() time.Duration     { return s.ttl * 9 / 10 }

func (s *Session) attemptLimit() time.Duration { return shorter(s.ttl/6, usualAttempt) }

// keepAliveStagger is the time after which an unanswered keep-alive is also sent to the next member.
func (s *Session) keepAliveStagger() time.Duration {
	usual := shorter(s.ttl/15, time.Second)
	return shorter(longer(usual, 2*time.Duration(s.roundTrip.Load())), s.attemptLimit())
}

// age returns the age of the lease. The caller must hold the mutex.
func (s *Session) age() time.Duration { return s.client.since(s.confirmed) }

func (s *Session) timeUntil(age time.Duration) time.Duration {
	s.mutex.Lock()
	defer s.mutex.Unlock()
	return age - s.age()
}

// checkExpiry marks the session and its locks as lost if the lease is too old. It runs before every read or
// renewal of the lease, so an unobserved loss still counts. The caller must hold the mutex.
func (s *Session) checkExpiry() (age time.Duration) {
	if age = s.age(); age >= s.lostAt() {
		why := fmt.Sprintf("no keep-alive was confirmed for %.1f s", age.Seconds())
		s.lose(why)
		for _, each := range s.claims {
			if each.lock != nil {
				each.lock.lose(why)
			}
		}
	}
	return age
}

// keepAlive continues after a loss, so that no other client gets the lock while the work still runs.
func (s *Session) keepAlive(ctx context.Context) {
	sleeper := s.client.suspends.newSleeper()
	defer sleeper.close()
	for ctx.Err() == nil && !s.isOver() {
		// A keep-alive is sent at the last tick before it is due, so that those of many sessions share a batch.
		tick := longer(s.dueAt()/keepAliveTicks, time.Millisecond)
		if left := floorToTick(s.timeUntil(s.dueAt()), tick); left > 0 {
			sleeper.pause(ctx, left, nil)
		} else if s.sendKeepAlive(ctx) != nil {
			pause(ctx, shorter(s.ttl/60, time.Second/2), nil)
		}
	}
}

// sendKeepAlive waits only briefly for the response, so that there is time to try every member. The request stays
// open, because the link may just be slow.
func (s *Session) sendKeepAlive(ctx context.Context) error {
	select {
	case s.client.keepAliveSlots <- struct{}{}:
		defer func() { <-s.client.keepAliveSlots }()
	case <-ctx.Done():
		return ctx.Err()
	}
	members, result := s.client.keepAlives, make(chan error, 1)
	at, r := members.visit(), newBatchable(keepAliveLane, "POST", "/v1/sessions/"+s.id+"/keepalive")
	s.start(func() { result <- s.renew(ctx, r) })
	slow := time.NewTimer(s.keepAliveStagger())
	defer slow.Stop()
	select {
	case err := <-result:
		return err
	case <-slow.C:
		members.leave(at, r)
		return nil
	}
}

type renewal struct {
	Held []struct {
		Name  string
		Token int64
	}
	Revision int64
}

func (s *Session) renew(ctx context.Context, r *request) error {
	sent := s.client.now()
	got, err := s.client.keepAlives.attempt(ctx, r, s.attemptLimit())
	if refusal := asError(err); refusal.Code == "session-not-found" {
		s.expire(refusal)
	}
	if err != nil {
		return err
	}
	var renewed renewal
	if err := got.decode(&renewed); err != nil {
		return err
	}
	s.mutex.Lock()
	defer s.mutex.Unlock()
	s.checkExpiry()
	if renewed.Held != nil {
		s.reconcile(ctx, renewed)
	}
	if sent.awake.After(s.confirmed.awake) { // Responses may overtake each other.
		s.confirmed = sent
	}
	s.roundTrip.Store(int64(s.client.since(sent)))
	s.notifyChange()
	return nil
}

// reconcile compares the locks that the cluster reports for the session with the local state. The caller must
// hold the mutex.
func (s *Session) reconcile(ctx context.Context, renewed renewal) {
	held, strays, results := map[string]int64{}, map[string]int64{}, map[string]runResult{}
	for _, each := range renewed.Held {
		held[each.Name] = each.Token
		// An abandoned request may have been executed, and a late response may report an earlier hold.
		if s.claims[each.Name] == nil && !s.isSingleLock && each.Token >= s.released[each.Name] {
			if s.hasRuns.Load() && each.Token > s.released[each.Name] {
				results[each.Name] = notStarted
			}
			strays[each.Name], s.released[each.Name] = each.Token, each.Token
		}
	}
	for name, each := range s.claims {
		if each.lock == nil {
			if held[name] != 0 {
				each.retry() // The member at which it waits may have stalled.
			}
		} else if renewed.Revision >= each.lock.token && held[name] != each.lock.token {
			each.lock.loseToOthers(name + " was revoked")
		}
	}
	if len(strays) > 0 {
		s.start(func() {
			for name, token := range strays {
				s.sendRelease(ctx, name, token, results[name])
			}
		})
	}
}

// watch detects the expiry of the lease. It never blocks, so a hanging DNS server or logger cannot delay that.
func (s *Session) watch(ctx context.Context) {
	sleeper := s.client.suspends.newSleeper()
	defer sleeper.close()
	for wasInJeopardy := false; ctx.Err() == nil; {
		s.mutex.Lock()
		age, changed := s.checkExpiry(), s.changed
		if age >= s.jeopardyAt() && !wasInJeopardy && s.hasLock() && !s.isOver() {
			go s.client.log.Printf("gavel: session %s may expire: keep-alives are not being confirmed", s.id)
		}
		s.mutex.Unlock()
		wasInJeopardy = age >= s.jeopardyAt()
		rest := forever
		for _, mark := range []time.Duration{s.jeopardyAt(), s.lostAt()} {
			if mark > age {
				rest = shorter(rest, mark-age)
			}
		}
		sleeper.pause(ctx, rest, changed)
	}
}

// hasLock reports whether any claim was granted. The caller must hold the mutex.
func (s *Session) hasLock() bool {
	for _, each := range s.claims {
		if each.lock != nil {
			return true
		}
	}
	return false
}
