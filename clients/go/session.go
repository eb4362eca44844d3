package gavel

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"sync"
	"sync/atomic"
	"time"
)

const (
	defaultTTL      = 15 * time.Second
	cleanupPatience = 2 * time.Second
)

// A Session owns locks and ephemeral keys. The client sends keep-alives for it until Close.
type Session struct {
	client       *Client
	id           string
	ttl          time.Duration
	isSingleLock bool
	over         chan struct{}
	lost         chan struct{}

	stopKeepAlive   context.CancelFunc
	stopWatching    context.CancelFunc
	running         sync.WaitGroup
	closing         sync.Once
	closeError      error
	isCloseDeferred atomic.Bool
	hasRuns         atomic.Bool  // An acquire in this shared session has asked for a run.
	roundTrip       atomic.Int64 // This is measured when the session is opened, and at each keep-alive.

	mutex     sync.Mutex // This guards the fields below, and the state of the session's locks.
	confirmed stamp      // The last confirmed keep-alive was sent at this time.
	why       string     // This says why the session was lost.
	changed   chan struct{}
	claims    map[string]*claim
	released  map[string]int64 // The release of these tokens may still be in flight.
}

// A claim represents an acquire in progress, and later its lock.
type claim struct {
	lock      *hold
	interrupt chan struct{}
	// pendingReleases has the tokens that were being released when the acquire began. The session's own map is
	// not enough, because a release may finish between the grant and the check.
	pendingReleases map[string]int64
}

func (t sessionConfig) sessionName() string {
	if t.name != "" {
		return t.name
	}
	host, _ := os.Hostname()
	return fmt.Sprintf("%.200s:%d", host, os.Getpid())
}

func (t sessionConfig) validate() error {
	if t.ttl <= 0 {
		return badArgument("a TTL of %v is too short", t.ttl)
	}
	return nil
}

// request builds the request that opens a session with this configuration.
func (t sessionConfig) request(isSingleLock bool) (*request, error) {
	if err := t.validate(); err != nil {
		return nil, err
	}
	return withJSON("POST", "/v1/sessions", object{"name": t.sessionName(),
		"ttl": milliseconds(t.ttl), "lock_delay": milliseconds(t.lockDelay), "ends_with_locks": isSingleLock})
}

func (c *Client) open(ctx context.Context, r *request, t sessionConfig, isSingleLock bool, patience time.Duration) (*Session, error) {
	s := c.newSession(t, isSingleLock)
	var opened struct{ ID string }
	got, err := c.sequencer.write(ctx, r, patience, s.openingLimit(patience), nil)
	if err == nil {
		err = got.decode(&opened)
	}
	if err != nil {
		return nil, err
	}
	if !isSingleLock && s.timeUntil(s.jeopardyAt()) <= 0 {
		s.restartLease(ctx, opened.ID, patience)
	}
	s.begin(opened.ID, r.took)
	return s, nil
}

// restartLease sends a keep-alive before the session begins. After a long retry of its opening, the session would
// otherwise count as lost from the start.
func (s *Session) restartLease(ctx context.Context, id string, patience time.Duration) {
	sent, r := s.client.now(), newRequest("POST", "/v1/sessions/"+id+"/keepalive")
	if _, err := s.client.members.call(ctx, r, patience, s.openingLimit(patience)); err == nil {
		s.confirmed = sent
	}
}

// longestQueueFor limits the wait of an acquire that opens its own session. Then it needs the session, for keep-alives.
const longestQueueFor = 250 * time.Millisecond

// openByAcquire sends an acquire that opens its own session. It returns that session and the grant, whose token
// is 0 if the session is still in the queue.
func (c *Client) openByAcquire(ctx context.Context, r *request, t sessionConfig, patience time.Duration, queues bool) (*Session, grant, error) {
	s := c.newSession(t, true)
	limit := s.openingLimit(patience)
	queueFor := shorter(longestQueueFor, limit/4)
	if queues {
		r.header.Set("Queue-For", milliseconds(queueFor))
	}
	var granted grant
	got, err := c.sequencer.write(ctx, r, patience, limit, func(late *response) {
		if late.decode(&granted) == nil {
			s.begin(granted.Session, r.took)
			s.Close()
		}
	})
	if err == nil {
		err = got.decode(&granted)
	}
	if err != nil {
		return nil, grant{}, err
	}
	if granted.Token == 0 {
		r.took = longer(r.took-queueFor, 0)
	}
	s.begin(granted.Session, r.took)
	return s, granted, nil
}

// newSession returns a session that is about to be opened. Its lease starts now, because a retry gets the
// session of the first attempt.
func (c *Client) newSession(t sessionConfig, isSingleLock bool) *Session {
	if t.ttl < 5*time.Second && !c.hasWarnedOfTTL.Swap(true) {
		c.log.Printf("gavel: a TTL of %v may expire during a leader election", t.ttl)
	}
	return &Session{client: c, ttl: t.ttl, isSingleLock: isSingleLock, over: make(chan struct{}), lost: make(chan struct{}),
		confirmed: c.now(), changed: make(chan struct{}), claims: map[string]*claim{}, released: map[string]int64{}}
}

func (s *Session) openingLimit(patience time.Duration) time.Duration {
	return shorter(s.attemptLimit(), s.client.members.shareOf(patience))
}

// begin starts the keep-alives once the cluster has opened the session.
func (s *Session) begin(id string, roundTrip time.Duration) {
	s.id = id
	s.roundTrip.Store(int64(roundTrip))
	var keeping, watching context.Context
	keeping, s.stopKeepAlive = context.WithCancel(context.Background())
	watching, s.stopWatching = context.WithCancel(context.Background())
	s.start(func() { s.keepAlive(keeping) })
	s.start(func() { s.watch(watching) })
}

// ID returns the session's ID.
func (s *Session) ID() string { return s.id }

// Done returns a channel that is closed by Close, or when the cluster reports that the session is gone.
func (s *Session) Done() <-chan struct{} { return s.over }

// Lost returns a channel that is closed when the session is lost: the cluster reports that it is gone, or no
// keep-alive was confirmed for three quarters of the TTL. Unlike Done, it does not need a response from the
// cluster, and Close does not close it. A lost session stays lost, and must still be closed.
func (s *Session) Lost() <-chan struct{} { return s.lost }

// Check returns ErrLost if the session was lost or closed. It sends no request, so it is cheap.
func (s *Session) Check() error {
	s.mutex.Lock()
	defer s.mutex.Unlock()
	if s.checkExpiry(); s.why != "" || s.isOver() {
		return failure(ErrLost, "session-lost", "session %s: %s", s.id, either(s.why, "the session was closed"))
	}
	return nil
}

// Close releases the session's locks and deletes its ephemeral keys. Its only error is ErrLost, if the
// session was already gone. If no member responds in time, the session expires after its TTL.
//
// If WithLock or WithLocks is running work in the session, Close cancels that work and returns. The session is then
// closed when the last such work has returned.
func (s *Session) Close() error {
	if s.deferClose() {
		s.end("the session was closed", true)
		return nil
	}
	s.closing.Do(func() {
		s.end("the session was closed", false)
		s.stopKeepAlive()
		s.stopWatching()
		if s.cleanUp(context.Background(), "/v1/sessions/"+s.id, 0) == wasGone {
			s.closeError = failure(ErrLost, "session-not-found", "session %s had already expired or been closed", s.id)
		}
		s.running.Wait()
	})
	return s.closeError
}

// abandon closes the session of a failed acquire. That alone would use up an attempt of a granted run.
func (s *Session) abandon(job string, token int64) {
	if job != "" {
		s.release([]string{job}, token, notStarted)
	}
	s.Close()
}

// deferClose reports whether work still runs under a lock of the session. Its release then closes the session.
func (s *Session) deferClose() bool {
	s.mutex.Lock()
	defer s.mutex.Unlock()
	for _, each := range s.claims {
		if l := each.lock; l != nil && l.hasWork && !l.isReleased {
			s.isCloseDeferred.Store(true)
			return true
		}
	}
	return false
}

func (s *Session) start(work func()) {
	s.running.Add(1)
	go func() {
		defer s.running.Done()
		work()
	}()
}

func (s *Session) isOver() bool {
	select {
	case <-s.over:
		return true
	default:
		return false
	}
}

func (s *Session) end(why string, keepsLocks bool) {
	s.mutex.Lock()
	defer s.mutex.Unlock()
	if !s.isOver() {
		close(s.over)
	}
	for _, each := range s.claims {
		switch {
		case each.lock == nil:
			each.retry()
		case keepsLocks:
			each.lock.lose(why)
		default:
			each.lock.loseToOthers(why)
		}
	}
	s.notifyChange()
}

// lose marks the session as lost. The caller must hold the mutex.
func (s *Session) lose(why string) {
	if s.why != "" || s.isOver() {
		return
	}
	s.why = why
	close(s.lost)
	if !s.isSingleLock { // The lock reports the loss of its own session.
		go s.client.log.Printf("gavel: session %s was lost: %s", s.id, why)
	}
}

// expire handles the error session-not-found. A session that was asked to stop keeps its locks until its TTL ends.
func (s *Session) expire(refusal *Error) {
	var problem struct {
		Asked *stopRequest `json:"asked_to_let_go"`
	}
	_ = json.Unmarshal(refusal.Problem, &problem) // Without the field, the locks must be assumed to have passed on.
	why := "the session expired, or was closed or ended"
	if problem.Asked != nil {
		why = problem.Asked.String()
	}
	s.mutex.Lock()
	s.lose(why)
	s.mutex.Unlock()
	s.end(why, problem.Asked != nil)
}

// A stopRequest says who asked a session to release its locks, and why. Each field may be empty.
type stopRequest struct{ Author, Reason, Identity string }

func (r stopRequest) String() string {
	text := "asked to stop by " + either(r.Author, either(r.Identity, "an administrator"))
	if r.Author != "" && r.Identity != "" {
		text += " (identity " + r.Identity + ")"
	}
	if r.Reason != "" {
		text += ": " + r.Reason
	}
	return text
}

// notifyChange wakes all waiters. The caller must hold the mutex.
func (s *Session) notifyChange() {
	close(s.changed)
	s.changed = make(chan struct{})
}

func (c *claim) retry() { signal(c.interrupt) }

func (s *Session) claim(names []string) (*claim, error) {
	s.mutex.Lock()
	defer s.mutex.Unlock()
	c := &claim{interrupt: make(chan struct{}, 1), pendingReleases: map[string]int64{}}
	for _, name := range names {
		if s.claims[name] != nil {
			return nil, failure(nil, "already-held", "session %s already holds or is waiting for %s", s.id, name)
		}
		c.pendingReleases[name] = s.released[name]
	}
	for _, name := range names {
		s.claims[name] = c
	}
	return c, nil
}

func (s *Session) forget(names []string) {
	s.mutex.Lock()
	defer s.mutex.Unlock()
	for _, name := range names {
		delete(s.claims, name)
	}
}

// release reports whether all the locks were held. The caller must have claimed the names.
func (s *Session) release(names []string, token int64, run runResult) bool {
	wereHeld, last := true, isDone
	for _, name := range names {
		s.mutex.Lock()
		s.released[name] = token
		s.mutex.Unlock()
		if last != isUnknown { // Otherwise the next keep-alive finds the remaining locks.
			last = s.sendRelease(context.Background(), name, token, run)
			wereHeld = wereHeld && last != wasGone
		}
	}
	return wereHeld
}

// sendRelease includes the token, so that a delayed request cannot release the next hold. The token may be 0 only
// before the session is closed.
func (s *Session) sendRelease(ctx context.Context, name string, token int64, run runResult) cleanupResult {
	target, patience := "/v1/locks/"+quote(name)+"?session="+s.id, time.Duration(0)
	if token != 0 {
		if target += fmt.Sprint("&token=", token); run != "" {
			patience = s.ttl // Expiry would release the lock, but lose the result of the run.
		}
	}
	result := s.cleanUp(ctx, target+string(run), patience)
	s.mutex.Lock()
	defer s.mutex.Unlock()
	if result != isUnknown && s.released[name] == token {
		delete(s.released, name)
	}
	return result
}

type cleanupResult int

const (
	isDone cleanupResult = iota
	wasGone
	isUnknown
)

// cleanupLimit limits one attempt to release a lock or close the session. A new connection takes four round
// trips.
func (s *Session) cleanupLimit() time.Duration {
	return shorter(longer(cleanupPatience/3, 5*time.Duration(s.roundTrip.Load())), usualAttempt)
}

func (s *Session) cleanUp(ctx context.Context, target string, patience time.Duration) cleanupResult {
	r := newBatchable(callLane, "DELETE", target)
	limit := s.cleanupLimit()
	_, err := s.client.members.call(ctx, r, longer(3*limit, patience), limit)
	status := asError(err).Status
	isGone := status == 404 || status == 409
	switch {
	case isGone && r.timesSent == 1: // A retry may see the effect of the first attempt.
		return wasGone
	case isGone || err == nil:
		return isDone
	case ctx.Err() == nil:
		s.client.log.Printf("gavel: DELETE %s failed; a later keep-alive or session expiry will clean up: %v", target, err)
	}
	return isUnknown
}
