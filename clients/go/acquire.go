package gavel

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/url"
	"strings"
	"time"
)

// leastPatience leaves time for a response even if the timeout is 0.
const leastPatience = 2 * time.Second

// sharedLeaveAfter exceeds longestWait, so that a waiter in a shared session outlives a frozen member.
const sharedLeaveAfter = time.Minute

// rejectionTime is how long a queued request must stay open to count as not rejected.
const rejectionTime = time.Second

// longestOrphanedHold limits the damage of an acquire that opens its own session and is executed after the call
// has failed. Such a lock stays blocked for the TTL plus the lock delay, so above this sum the client opens the
// session first.
const longestOrphanedHold = 30 * time.Second

// errDeadline represents the timeout until the client has left the queue. Only then does it look up the holder.
var errDeadline = errors.New("gavel: deadline exceeded")

// An acquisition is the state of one acquire call. If the call fails, it gives up its place in the queue.
type acquisition struct {
	lockConfig
	client  *Client
	names   []string
	nested  string // The caller already holds this lock, so the acquire must not wait.
	end     time.Time
	refusal error    // This is the error of the latest request.
	held    error    // This is the latest lock-held error.
	try     *request // This is the latest request that does not wait.
	token   int64    // This is the token of the latest grant.
}

type grant struct {
	Token          int64
	Session, Label string
	Attempt        int
}

// unused returns what a release reports if no work has run under the grant.
func (g grant) unused() runResult {
	if g.Label == "" {
		return ""
	}
	return notStarted
}

func (c *Client) acquire(ctx context.Context, names []string, w lockConfig) (lock *Lock, err error) {
	if len(names) == 0 {
		return nil, badArgument("no lock names were given")
	}
	a := &acquisition{lockConfig: w, client: c, names: append([]string(nil), names...), end: time.Now().Add(w.timeout)}
	if a.nested = c.findNested(ctx, names); a.nested != "" && !w.shared && w.limit == nil {
		return nil, a.deadlock()
	}
	if w.session != nil {
		lock, err = a.inSharedSession(ctx, w.session)
	} else {
		lock, err = a.inOwnSession(ctx)
	}
	if err == errDeadline || errors.Is(err, context.DeadlineExceeded) {
		late := a.failure()
		if err != errDeadline {
			late.cause = err
		}
		return nil, late
	}
	return lock, err
}

func (a *acquisition) inOwnSession(ctx context.Context) (*Lock, error) {
	if a.mayUseOneRequest() {
		if lock, err := a.inOneRequest(ctx); lock != nil || err != nil {
			return lock, err
		}
	}
	patience := a.firstPatience()
	if a.held != nil {
		patience = forever
	}
	for ; ; patience = forever {
		r, err := a.sessionConfig.request(true)
		if err != nil {
			return nil, err
		}
		s, err := a.client.open(ctx, r, a.sessionConfig, true, a.patience(patience))
		if err != nil {
			if r.failure != nil {
				a.refusal = r.failure
			}
			return nil, err
		}
		claim, _ := s.claim(a.names) // A new session has no other claims.
		lock, err := a.acquireIn(ctx, s, claim)
		if lock != nil {
			return lock, nil
		}
		if err := a.abandon(s, err); err != nil {
			return nil, err
		}
	}
}

// firstPatience limits the first request of an acquire without a timeout, so that a wrong address does not look like
// a queue. Later requests wait for an unavailable cluster.
func (a *acquisition) firstPatience() time.Duration {
	if a.timeout < forever {
		return forever
	}
	return usualPatience
}

// mayUseOneRequest excludes runs. An orphaned run would use up an attempt, and the other hosts would skip its label.
func (a *acquisition) mayUseOneRequest() bool {
	return a.run == nil && a.ttl+a.lockDelay <= longestOrphanedHold
}

// mayQueueAtOnce reports whether the first request may wait. Only a rejected try names the holders, which a short
// timeout and the deadlock checks need. A client that has had no response yet does not know the other members, so it
// could not resume the wait.
func (a *acquisition) mayQueueAtOnce(ctx context.Context) bool {
	return !a.endsSoon(ctx) && a.nested == "" && a.client.enclosingSessions == "" && a.client.members.revision.Load() > 0
}

func (a *acquisition) endsSoon(ctx context.Context) bool {
	deadline, hasDeadline := ctx.Deadline()
	return a.left() < rejectionTime || hasDeadline && time.Until(deadline) < rejectionTime
}

// inOneRequest sends an acquire that opens its own session. If it returns neither a lock nor an error, the acquire
// continues with a separate session.
func (a *acquisition) inOneRequest(ctx context.Context) (*Lock, error) {
	if err := a.sessionConfig.validate(); err != nil {
		return nil, err
	}
	r, err := a.request(nil, "0s")
	if err != nil {
		return nil, err
	}
	s, granted, err := a.client.openByAcquire(ctx, r, a.sessionConfig, a.patience(a.firstPatience()), a.mayQueueAtOnce(ctx))
	if nested := a.record(ctx, r, err); nested != nil {
		return nil, nested
	}
	switch refusal := asError(err); {
	case err == nil:
		claim, _ := s.claim(a.names) // A new session has no other claims.
		var lock *Lock
		if granted.Token != 0 {
			lock, err = a.awaitLock(ctx, s, claim, granted)
		} else {
			a.held = failure(nil, "lock-held", "the lock is held")
			a.refusal = a.held
			lock, err = a.acquireIn(ctx, s, claim)
		}
		if lock != nil {
			return lock, nil
		}
		return nil, a.abandon(s, err)
	case a.isHeld() && a.left() <= 0:
		return nil, errDeadline
	case !a.isHeld() && refusal.Code != "stale-token":
		return nil, err
	}
	return nil, nil
}

// abandon closes a single-lock session that did not get its lock. It returns nil if there is time for another
// session.
func (a *acquisition) abandon(s *Session, err error) error {
	s.abandon(a.job(), a.token)
	if a.token = 0; err == nil && a.left() <= 0 {
		return errDeadline
	}
	return err
}

// job returns the name of the lock if the acquire asks for a run, and "" otherwise.
func (a *acquisition) job() string {
	if a.run == nil {
		return ""
	}
	return a.names[0]
}

func (a *acquisition) inSharedSession(ctx context.Context, s *Session) (*Lock, error) {
	if err := ctx.Err(); err != nil {
		return nil, err
	}
	if s.isSingleLock {
		return nil, badArgument("session %s belongs to a single lock: open a shared one with OpenSession", s.id)
	}
	claim, err := s.claim(a.names)
	if err != nil {
		return nil, err
	}
	if a.run != nil {
		s.hasRuns.Store(true)
	}
	lock, err := a.acquireIn(ctx, s, claim)
	if lock != nil {
		return lock, nil
	}
	defer s.forget(a.names)
	if err == nil {
		return nil, failure(nil, "session-not-found", "session %s has expired or was closed", s.id)
	}
	a.withdraw(s, claim)
	return nil, err
}

// acquireIn acquires the lock in s. It returns neither a lock nor an error if the session is closed, has
// expired or can no longer be used.
func (a *acquisition) acquireIn(ctx context.Context, s *Session, claim *claim) (*Lock, error) {
	for queues, rest := a.isHeld() || a.mayHavePendingTry(), firstPause; !s.isOver(); {
		sent := time.Now()
		granted, err := a.sendAcquire(ctx, s, claim, queues && a.nested == "")
		if time.Since(sent) >= rejectionTime {
			rest = firstPause // The next request must arrive before the waiter leaves the queue.
		}
		switch code := asError(err).Code; {
		case err == nil && a.isBeingReleased(claim, granted.Token):
			s.release(a.names, granted.Token, "")
			if a.left() > -leastPatience {
				continue // The lock is probably free now, so retry even with a timeout of 0.
			}
		case err == nil:
			if lock, err := a.awaitLock(ctx, s, claim, granted); lock != nil || err != nil {
				return lock, err
			}
		case code == "session-not-found":
			return nil, nil
		case errors.Is(err, ErrUnavailable) || code == "lock-held" || code == "stale-token":
			if queues {
				pause(ctx, shorter(shorter(rest, a.left()), a.client.members.longestWait()/4), nil)
				rest = shorter(2*rest, longestPause)
			}
		case errors.Is(err, context.DeadlineExceeded) && queues && a.needsLastTry():
			a.end = time.Now()
			if _, last := a.sendAcquire(context.Background(), s, claim, false); last == nil {
				a.refusal = a.held // The grant came too late, and the caller releases it.
			}
			return nil, err
		default:
			return nil, err
		}
		switch {
		case a.left() > 0:
			if !queues && a.mayHavePendingTry() && s.isSingleLock {
				return nil, nil
			}
			queues = true
		case queues && a.needsLastTry():
			queues = false
		default:
			return nil, errDeadline
		}
	}
	return nil, nil
}

// needsLastTry reports whether a queued wait must end with a request that does not wait. Neither a queue nor an
// outage produces a response, and that request distinguishes them.
func (a *acquisition) needsLastTry() bool { return a.refusal != nil && !a.isAtLimit() }

func (a *acquisition) isHeld() bool { return asError(a.refusal).Code == "lock-held" }

func (a *acquisition) isAtLimit() bool { return asError(a.refusal).Code == "limit-reached" }

// record keeps the outcome of a request for the error at the deadline. It returns an error if a wait could
// never end.
func (a *acquisition) record(ctx context.Context, r *request, err error) error {
	a.refusal = err
	if errors.Is(err, context.DeadlineExceeded) && r.failure != nil {
		a.refusal = r.failure
	}
	if asError(err).Code != "lock-held" {
		return nil
	}
	if a.held = err; a.nested != "" {
		return a.deadlock()
	}
	return a.checkEnclosingCommands(ctx)
}

// mayHavePendingTry reports whether a stalled member may still execute an earlier try. That would remove the
// session from the queue.
func (a *acquisition) mayHavePendingTry() bool { return a.try != nil && a.try.timesSent > 1 }

// isBeingReleased reports whether the grant is an earlier hold whose release may still arrive.
func (a *acquisition) isBeingReleased(claim *claim, token int64) bool {
	for _, name := range a.names {
		if claim.pendingReleases[name] == token {
			return true
		}
	}
	return false
}

// awaitLock waits until the lease is fresh enough, and then returns the lock. It returns nil if the session is
// gone or the time has run out.
func (a *acquisition) awaitLock(ctx context.Context, s *Session, claim *claim, granted grant) (*Lock, error) {
	a.token = granted.Token
	end := time.Now().Add(a.patience(forever))
	for ctx.Err() == nil {
		s.mutex.Lock()
		if !s.isOver() && s.age() < s.jeopardyAt() {
			claim.lock = newHold(s, a.names, granted, a.lockConfig)
		}
		held, changed := claim.lock, s.changed
		s.mutex.Unlock()
		if held != nil {
			return newLock(held), nil
		}
		if s.isOver() || time.Until(end) <= 0 {
			return nil, nil
		}
		pause(ctx, time.Until(end), changed)
	}
	return nil, ctx.Err()
}

// sendAcquire sends one acquire. A queued request asks for a long wait, because a wait that times out at the server
// loses its place in the queue.
func (a *acquisition) sendAcquire(ctx context.Context, s *Session, claim *claim, queues bool) (grant, error) {
	members, wait := a.client.members, "0s"
	if queues {
		wait = "10m"
	}
	r, err := a.request(s, wait)
	if err != nil {
		return grant{}, err
	}
	r.interrupt, r.isQueued = claim.interrupt, queues
	keepsLimit := a.isAtLimit() && a.endsSoon(ctx)
	var got *response
	if queues {
		got, err = members.attempt(ctx, r, longer(shorter(members.longestWait(), a.left()), 10*time.Millisecond))
	} else {
		a.try = r
		patience := a.patience(usualPatience)
		if a.left() <= 0 {
			patience = 3 * s.cleanupLimit()
		}
		got, err = members.call(ctx, r, patience, shorter(usualAttempt, members.shareOf(patience)))
	}
	if err == nil || asError(err).Status != 0 || !keepsLimit {
		if nested := a.record(ctx, r, err); nested != nil {
			return grant{}, nested
		}
	}
	var granted grant
	if err == nil {
		err = got.decode(&granted)
	}
	return granted, err
}

// request builds an acquire, which opens its own session if s is nil.
func (a *acquisition) request(s *Session, wait string) (*request, error) {
	withMode := func(o object) object {
		if a.shared {
			o["mode"] = "shared"
		}
		if a.limit != nil {
			o["limit"] = *a.limit
		}
		return o
	}
	body, times := object{}, url.Values{"wait": {wait}}
	if s != nil {
		body["session"] = s.id
	} else {
		times.Set("ttl", milliseconds(a.ttl))
		body["session_name"] = a.sessionName()
		if a.lockDelay != 0 {
			body["lock_delay"] = milliseconds(a.lockDelay)
		}
	}
	for name, value := range a.run {
		body[name] = value
	}
	if a.metadata != nil {
		body["metadata"] = a.metadata
	}
	if wait != "0s" && a.leaveAfter(s) > 0 {
		times.Set("leave_after", milliseconds(a.leaveAfter(s)))
	}
	if len(a.names) == 1 {
		return withJSON("PUT", "/v1/locks/"+quote(a.names[0])+"?"+times.Encode(), withMode(body))
	}
	for name := range times {
		body[name] = times.Get(name)
	}
	var locks []object
	for _, name := range a.names {
		if err := checkName(name); err != nil {
			return nil, err
		}
		locks = append(locks, withMode(object{"name": name}))
	}
	body["locks"] = locks
	return withJSON("POST", "/v1/locks", body)
}

// leaveAfter returns how long the waiter keeps its place without an open request, or 0 for no limit.
func (a *acquisition) leaveAfter(s *Session) time.Duration {
	switch fingerprint, _ := a.client.members.identity(); {
	case !s.isSingleLock:
		// A request may be executed after it was withdrawn, and the session stays open.
		return sharedLeaveAfter
	case fingerprint == "":
		// A member before 0.4.0, which sends no fingerprint, would also drop a live waiter whose member has frozen.
		return 0
	}
	// A killed waiter must not be granted the lock. A live one reconnects within this time.
	return 3 * s.cleanupLimit()
}

// withdraw leaves the queue with an acquire that does not wait. A delayed DELETE could release the next hold.
func (a *acquisition) withdraw(s *Session, claim *claim) {
	var granted grant
	r, err := a.request(s, "0s")
	limit := s.cleanupLimit()
	if err == nil && a.client.members.callJSON(context.Background(), r, 3*limit, limit, &granted) == nil {
		result := granted.unused()
		if a.isBeingReleased(claim, granted.Token) {
			result = ""
		}
		s.release(a.names, granted.Token, result)
	}
}

func (a *acquisition) left() time.Duration { return time.Until(a.end) }

func (a *acquisition) patience(most time.Duration) time.Duration {
	return shorter(most, longer(a.left(), leastPatience))
}

// failure returns the error at the deadline. It is a timeout only if a member reported that the lock is held.
func (a *acquisition) failure() *Error {
	refusal, names := *asError(a.refusal), strings.Join(a.names, ", ")
	switch {
	case errors.Is(&refusal, ErrUnavailable):
		return &refusal
	case a.isHeld():
		return failure(ErrTimeout, "timed-out", "waiting for %s: %s", names, a.describeObstacle())
	}
	why := either(refusal.Detail, "no member confirmed both the grant and a keep-alive")
	return failure(ErrUnavailable, "unconfirmed", "waiting for %s: %s", names, why)
}

// describeObstacle names the holders of the lock, or else the last error.
func (a *acquisition) describeObstacle() string {
	name, holders := a.holders()
	var shown []string
	for i := 0; i < len(holders) && i < 3; i++ {
		shown = append(shown, fmt.Sprintf("%s (%s)", holders[i].Session, holders[i].SessionName))
	}
	if len(shown) > 0 {
		return name + " is held by " + strings.Join(shown, ", ")
	}
	return asError(a.refusal).Code + ": " + asError(a.refusal).Detail
}

// holders returns the first lock that is held now, and its holders. If the cluster does not respond, it takes
// them from the last error.
func (a *acquisition) holders() (string, []Contender) {
	var then struct {
		Lock    string
		Holders []Contender
	}
	_ = json.Unmarshal(asError(a.refusal).Problem, &then) // Not every error has a response body.
	refused, end := either(then.Lock, a.names[0]), time.Now().Add(time.Second/2)
	for _, name := range append([]string{refused}, a.names...) {
		var now struct{ Holders []Contender }
		r := newRequest("GET", "/v1/locks/"+quote(name))
		if a.client.members.callJSON(context.Background(), r, time.Until(end), time.Second/4, &now) != nil {
			return refused, then.Holders
		}
		if len(now.Holders) > 0 {
			return name, now.Holders
		}
	}
	return "", nil
}
