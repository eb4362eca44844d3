package gavel

import (
	"context"
	"fmt"
	"time"
)

// These ages of the lease count from when the last confirmed keep-alive was sent.
func (s *Session) dueAt() time.Duration      { return s.ttl / 3 }
func (s *Session) jeopardyAt() time.Duration { return s.ttl / 2 }
func (s *Session) lostAt() time.Duration     { return s.ttl * 3 / 4 }
func (s *Session) exitAt() time.Duration     { return s.ttl * 9 / 10 }

func (s *Session) attemptLimit() time.Duration { return shorter(s.ttl/6, usualAttempt) }

// age needs the mutex.
func (s *Session) age() time.Duration { return s.client.since(s.confirmed) }

func (s *Session) timeUntil(age time.Duration) time.Duration {
	s.mutex.Lock()
	defer s.mutex.Unlock()
	return age - s.age()
}

// judge needs the mutex. Whoever reads or renews the lease calls it first, so a loss that nobody saw counts.
func (s *Session) judge() (age time.Duration) {
	if age = s.age(); age >= s.lostAt() {
		for _, each := range s.claims {
			if each.lock != nil {
				each.lock.lose(fmt.Sprintf("no keep-alive was confirmed for %.1f s", age.Seconds()), age)
			}
		}
	}
	return age
}

// keepAlive goes on after a loss, so nobody gets in early while the work still runs.
func (s *Session) keepAlive(ctx context.Context) {
	own := s.client.members.apart()
	defer own.idle.close()
	for ctx.Err() == nil && !s.isOver() {
		if left := s.timeUntil(s.dueAt()); left > 0 {
			// A timer does not count the time that the machine sleeps.
			pause(ctx, shorter(left, time.Second), nil)
		} else if err := s.renew(ctx, own); partsOf(err).Code == "session-not-found" {
			s.end("the session expired or was closed, or an administrator requested the lock")
		} else if err != nil {
			pause(ctx, shorter(s.ttl/60, time.Second/2), nil)
		}
	}
}

type renewal struct {
	Held []struct {
		Name  string
		Token int64
	}
	HeldCount int `json:"held_count"`
	Revision  int64
}

func (s *Session) renew(ctx context.Context, own *members) error {
	sent := s.client.now()
	got, err := own.attempt(ctx, newRequest("POST", "/v1/sessions/"+s.id+"/keepalive"), s.attemptLimit())
	if err != nil {
		return err
	}
	var told renewal
	if err := got.decode(&told); err != nil {
		return err
	}
	s.mutex.Lock()
	defer s.mutex.Unlock()
	s.judge()
	if told.Held != nil {
		s.compare(ctx, told)
	}
	s.confirmed = sent
	s.roundTrip.Store(int64(s.age()))
	s.tellChange()
	return nil
}

// compare needs the mutex. It holds what the cluster says of the session's locks against what is believed here.
func (s *Session) compare(ctx context.Context, told renewal) {
	held, strays := map[string]int64{}, map[string]int64{}
	for _, each := range told.Held {
		held[each.Name] = each.Token
		// A request that was given up may yet have been executed. A late answer may tell of an earlier hold.
		if s.claims[each.Name] == nil && !s.isOfOneLock && each.Token >= s.released[each.Name] {
			strays[each.Name], s.released[each.Name] = each.Token, each.Token
		}
	}
	isWhole := len(held) == told.HeldCount
	for name, each := range s.claims {
		if each.lock == nil {
			if held[name] != 0 {
				each.askAgain() // The member at which it waits may be frozen.
			}
		} else if isWhole && told.Revision >= each.lock.token && held[name] != each.lock.token {
			each.lock.lose(name+" was revoked", s.age())
		}
	}
	if len(strays) > 0 {
		s.start(func() {
			for name, token := range strays {
				s.sendRelease(ctx, name, token)
			}
		})
	}
}

// watch does nothing that can block, so a name server or a log that hangs delays no loss.
func (s *Session) watch(ctx context.Context) {
	for wasInJeopardy := false; ctx.Err() == nil; {
		s.mutex.Lock()
		age, changed := s.judge(), s.changed
		if age >= s.jeopardyAt() && !wasInJeopardy && s.hasLock() && !s.isOver() {
			go s.client.log.Printf("gavel: session %s may expire: keep-alives are not being confirmed", s.id)
		}
		s.mutex.Unlock()
		wasInJeopardy = age >= s.jeopardyAt()
		rest := time.Second
		for _, mark := range []time.Duration{s.jeopardyAt(), s.lostAt()} {
			if mark > age {
				rest = shorter(rest, mark-age)
			}
		}
		pause(ctx, rest, changed)
	}
}

// hasLock needs the mutex.
func (s *Session) hasLock() bool {
	for _, each := range s.claims {
		if each.lock != nil {
			return true
		}
	}
	return false
}
