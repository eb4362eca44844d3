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

// Even a timeout of 0 has to leave time for an answer.
const leastPatience = 2 * time.Second

const leaveAfter = "60s"

// A queued request that stays open for this long was not rejected.
const rejectionTime = time.Second

// For this long the client remembers that the cluster is below format level 8.
const oldClusterTime = time.Minute

// An acquire that opens its own session may be executed after the call has failed. Its lock is then blocked
// for the TTL plus the lock delay, so above this sum the client opens the session first.
const longestOrphanedHold = 30 * time.Second

// errLateness stands for the timeout until the queue is left. Only then is there time to look up the holder.
var errLateness = errors.New("gavel: deadline exceeded")

// An acquiring is the way to a lock. Whatever ends it without one takes its place in the queue away.
type acquiring struct {
	wish
	client  *Client
	names   []string
	end     time.Time
	refusal error    // The latest.
	held    error    // The latest lock-held.
	try     *request // The one that does not wait.
	// A request may be executed after it was taken back, and a shared session does not end.
	leaves bool
}

type grant struct {
	Token   int64
	Session string
}

func (c *Client) acquire(ctx context.Context, names []string, w wish) (lock *Lock, err error) {
	if len(names) == 0 {
		return nil, misuse("no lock names were given")
	}
	a := &acquiring{wish: w, client: c, names: append([]string(nil), names...), end: time.Now().Add(w.timeout)}
	if a.leaves = w.session != nil; a.leaves {
		lock, err = a.inShared(ctx, w.session)
	} else {
		lock, err = a.inOwn(ctx)
	}
	if err == errLateness || errors.Is(err, context.DeadlineExceeded) {
		late := a.failure()
		if err != errLateness {
			late.cause = err
		}
		return nil, late
	}
	return lock, err
}

func (a *acquiring) inOwn(ctx context.Context) (*Lock, error) {
	if a.mayUseOneRequest() {
		if lock, err := a.inOneRequest(ctx); lock != nil || err != nil {
			return lock, err
		}
	}
	// A wrong address must not look like a queue. Later a cluster that is away is waited for.
	patience := usualPatience
	if a.isHeld() {
		patience = forever
	}
	for ; ; patience = forever {
		r, err := a.terms.request(true)
		if err != nil {
			return nil, err
		}
		s, err := a.client.open(ctx, r, a.terms, true, a.patience(patience))
		if err != nil {
			if r.failure != nil {
				a.refusal = r.failure
			}
			return nil, err
		}
		claim, _ := s.claim(a.names) // A new session has no other claims.
		lock, err := a.in(ctx, s, claim)
		if lock != nil {
			return lock, nil
		}
		if err := a.abandon(s, err); err != nil {
			return nil, err
		}
	}
}

func (a *acquiring) mayUseOneRequest() bool {
	until := a.client.oldClusterUntil.Load()
	return a.ttl+a.lockDelay <= longestOrphanedHold && (until == nil || a.client.clock() >= *until)
}

// inOneRequest is a try that opens its own session. Without a lock or an error, the acquire continues with
// a separate session.
func (a *acquiring) inOneRequest(ctx context.Context) (*Lock, error) {
	if err := a.terms.validate(); err != nil {
		return nil, err
	}
	r, err := a.request(nil, "0s")
	if err != nil {
		return nil, err
	}
	s, token, err := a.client.openByAcquire(ctx, r, a.terms, a.patience(usualPatience))
	a.record(r, err)
	switch refusal := partsOf(err); {
	case err == nil:
		claim, _ := s.claim(a.names) // A new session has no other claims.
		lock, err := a.handOut(ctx, s, claim, token)
		if lock != nil {
			return lock, nil
		}
		return nil, a.abandon(s, err)
	case isFromOldCluster(refusal):
		until := a.client.clock() + oldClusterTime
		a.client.oldClusterUntil.Store(&until)
	case a.isHeld() && a.left() <= 0:
		return nil, errLateness
	case !a.isHeld() && refusal.Code != "stale-token":
		return nil, err
	}
	return nil, nil
}

// isFromOldCluster relies on version 0.2.0 naming the first field that it does not know. Here lock_delay
// comes first, because the encoder sorts the fields.
func isFromOldCluster(refusal *Error) bool {
	isUnknownField := strings.HasPrefix(refusal.Detail, "session_name") ||
		strings.HasPrefix(refusal.Detail, "lock_delay: there is no such field")
	return refusal.Code == "needs-level" || refusal.Code == "malformed-body" && isUnknownField
}

// abandon closes an own session that did not get the lock. It returns nil if there is time for another one.
func (a *acquiring) abandon(s *Session, err error) error {
	s.Close()
	if err == nil && a.left() <= 0 {
		return errLateness
	}
	return err
}

func (a *acquiring) inShared(ctx context.Context, s *Session) (*Lock, error) {
	if err := ctx.Err(); err != nil {
		return nil, err
	}
	if s.isOfOneLock {
		return nil, misuse("session %s belongs to a single lock: open a shared one with OpenSession", s.id)
	}
	claim, err := s.claim(a.names)
	if err != nil {
		return nil, err
	}
	lock, err := a.in(ctx, s, claim)
	if lock != nil {
		return lock, nil
	}
	defer s.forget(a.names)
	if err == nil {
		return nil, failure(nil, "session-not-found", "session %s has expired or was closed", s.id)
	}
	a.withdraw(s)
	return nil, err
}

// in gives neither a lock nor an error when the session is over, or of no more use.
func (a *acquiring) in(ctx context.Context, s *Session, claim *claim) (*Lock, error) {
	for queues, rest := a.isHeld() || a.hasLeftATryBehind(), firstPause; !s.isOver(); {
		token, err := a.ask(ctx, s, claim, queues)
		switch code := partsOf(err).Code; {
		case err == nil && a.isDoomed(claim, token):
			s.release(a.names, token)
			if a.left() > -leastPatience {
				continue // The lock is likely free now, so even a timeout of 0 asks again.
			}
		case err == nil:
			if lock, err := a.handOut(ctx, s, claim, token); lock != nil || err != nil {
				return lock, err
			}
		case code == "session-not-found":
			return nil, nil
		case code == "needs-level" && a.leaves:
			a.leaves = false
		case errors.Is(err, ErrUnavailable) || code == "lock-held" || code == "stale-token":
			if queues {
				pause(ctx, shorter(rest, a.left()), nil)
				rest = shorter(2*rest, longestPause)
			}
		case errors.Is(err, context.DeadlineExceeded) && queues && a.needsLastTry():
			a.end = time.Now()
			if _, last := a.ask(context.Background(), s, claim, false); last == nil {
				a.refusal = a.held // The grant is too late, and the caller releases it.
			}
			return nil, err
		default:
			return nil, err
		}
		switch {
		case a.left() > 0:
			if !queues && a.hasLeftATryBehind() && s.isOfOneLock {
				return nil, nil
			}
			queues = true
		case queues && a.needsLastTry():
			queues = false
		default:
			return nil, errLateness
		}
	}
	return nil, nil
}

// needsLastTry is for the end of a queued wait. A queue and an outage are equally silent, so a last try
// finds out which one this was.
func (a *acquiring) needsLastTry() bool { return a.refusal != nil && !a.isAtLimit() }

func (a *acquiring) isHeld() bool { return partsOf(a.refusal).Code == "lock-held" }

func (a *acquiring) isAtLimit() bool { return partsOf(a.refusal).Code == "limit-reached" }

// record keeps the outcome of a request for the error at the deadline.
func (a *acquiring) record(r *request, err error) {
	a.refusal = err
	if errors.Is(err, context.DeadlineExceeded) && r.failure != nil {
		a.refusal = r.failure
	}
	if partsOf(err).Code == "lock-held" {
		a.held = err
	}
}

// hasLeftATryBehind matters because a member that thaws executes it, which takes the session's place away.
func (a *acquiring) hasLeftATryBehind() bool { return a.try != nil && a.try.timesSent > 1 }

// isDoomed tells whether the grant is an earlier hold, whose release may yet arrive.
func (a *acquiring) isDoomed(claim *claim, token int64) bool {
	for _, name := range a.names {
		if claim.doomed[name] == token {
			return true
		}
	}
	return false
}

// handOut waits for a lease that is young enough. It gives nothing when the session or the time is over.
func (a *acquiring) handOut(ctx context.Context, s *Session, claim *claim, token int64) (*Lock, error) {
	end := time.Now().Add(a.patience(forever))
	for ctx.Err() == nil {
		s.mutex.Lock()
		if !s.isOver() && s.age() < s.jeopardyAt() {
			claim.lock = newLock(s, a.names, token, a.wish)
		}
		lock, changed := claim.lock, s.changed
		s.mutex.Unlock()
		if lock != nil || s.isOver() || time.Until(end) <= 0 {
			return lock, nil
		}
		pause(ctx, time.Until(end), changed)
	}
	return nil, ctx.Err()
}

// ask has a long wait at the server, because one that ends there loses its place.
func (a *acquiring) ask(ctx context.Context, s *Session, claim *claim, queues bool) (int64, error) {
	members, wait := a.client.members, "0s"
	if queues {
		wait = "10m"
	}
	r, err := a.request(s, wait)
	if err != nil {
		return 0, err
	}
	r.interrupt = claim.interrupt
	deadline, hasDeadline := ctx.Deadline()
	keepsLimit := a.isAtLimit() && (a.left() < rejectionTime || hasDeadline && time.Until(deadline) < rejectionTime)
	var got *answer
	if queues {
		got, err = members.attempt(ctx, r, longer(shorter(longestWait, a.left()), 10*time.Millisecond))
	} else {
		a.try = r
		patience := a.patience(usualPatience)
		if a.left() <= 0 {
			patience = 3 * s.tidyLimit()
		}
		got, err = members.call(ctx, r, patience, shorter(usualAttempt, members.shareOf(patience)))
	}
	if err == nil || partsOf(err).Status != 0 || !keepsLimit {
		a.record(r, err)
	}
	var granted grant
	if err == nil {
		err = got.decode(&granted)
	}
	return granted.Token, err
}

// request opens its own session if s is nil.
func (a *acquiring) request(s *Session, wait string) (*request, error) {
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
		body["session_name"] = sessionName()
		if a.lockDelay != 0 {
			body["lock_delay"] = milliseconds(a.lockDelay)
		}
	}
	if a.metadata != nil {
		body["metadata"] = a.metadata
	}
	if a.leaves && wait != "0s" {
		times.Set("leave_after", leaveAfter)
	}
	if len(a.names) == 1 {
		return withJSON("PUT", "/v1/locks/"+quote(a.names[0])+"?"+times.Encode(), withMode(body))
	}
	for name := range times {
		body[name] = times.Get(name)
	}
	var locks []object
	for _, name := range a.names {
		if err := checkNames(name); err != nil {
			return nil, err
		}
		locks = append(locks, withMode(object{"name": name}))
	}
	body["locks"] = locks
	return withJSON("POST", "/v1/locks", body)
}

// withdraw gives the place up by an acquire that does not wait. A late DELETE could hit the next hold.
func (a *acquiring) withdraw(s *Session) {
	var granted grant
	r, err := a.request(s, "0s")
	limit := s.tidyLimit()
	if err == nil && a.client.members.ask(context.Background(), r, 3*limit, limit, &granted) == nil {
		s.release(a.names, granted.Token)
	}
}

func (a *acquiring) left() time.Duration { return time.Until(a.end) }

func (a *acquiring) patience(most time.Duration) time.Duration {
	return shorter(most, longer(a.left(), leastPatience))
}

// failure is the error at the deadline. It is a timeout only if a member reported that the lock is held.
func (a *acquiring) failure() *Error {
	refusal, names := *partsOf(a.refusal), strings.Join(a.names, ", ")
	switch {
	case errors.Is(&refusal, ErrUnavailable):
		return &refusal
	case a.isHeld():
		return failure(ErrTimeout, "timed-out", "waiting for %s: %s", names, a.obstacle())
	}
	why := either(refusal.Detail, "no member confirmed both the grant and a keep-alive")
	return failure(ErrUnavailable, "unconfirmed", "waiting for %s: %s", names, why)
}

// obstacle names who holds the lock, or else what stood in the way.
func (a *acquiring) obstacle() string {
	name, holders := a.holders()
	var shown []string
	for i := 0; i < len(holders) && i < 3; i++ {
		shown = append(shown, fmt.Sprintf("%s (%s)", holders[i].Session, holders[i].SessionName))
	}
	if len(shown) > 0 {
		return name + " is held by " + strings.Join(shown, ", ")
	}
	return partsOf(a.refusal).Code + ": " + partsOf(a.refusal).Detail
}

type holder struct {
	Session     string
	SessionName string `json:"session_name"`
}

// holders gives those of the first lock that is held now; of the last refusal if the cluster does not tell.
func (a *acquiring) holders() (string, []holder) {
	var then struct {
		Lock    string
		Holders []holder
	}
	_ = json.Unmarshal(partsOf(a.refusal).Problem, &then) // Not every refusal has a problem.
	refused, end := either(then.Lock, a.names[0]), time.Now().Add(time.Second/2)
	for _, name := range append([]string{refused}, a.names...) {
		var now struct{ Holders []holder }
		r := newRequest("GET", "/v1/locks/"+quote(name))
		if a.client.members.ask(context.Background(), r, time.Until(end), time.Second/4, &now) != nil {
			return refused, then.Holders
		}
		if len(now.Holders) > 0 {
			return name, now.Holders
		}
	}
	return "", nil
}
