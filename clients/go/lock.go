package gavel

import (
	"context"
	"errors"
	"fmt"
	"os"
	"runtime"
	"strings"
	"sync"
	"time"
)

// ExitLockLost is the exit code of a process whose work has outlived its lock.
const ExitLockLost = 122

const (
	// unwindTime is how long work has to return when its lock may already have another holder.
	unwindTime = 500 * time.Millisecond
	// exitMessageTime keeps a blocked standard error from delaying the exit.
	exitMessageTime = 50 * time.Millisecond
)

// A Lock is held until Release is called. It is safe for concurrent use.
// The client logs a warning if a held Lock is garbage collected.
type Lock struct {
	lockFacts // This copy keeps the accessors working on a zero Lock, which tests use as a placeholder.
	*hold
}

// lockFacts never change.
type lockFacts struct {
	names   []string
	token   int64
	label   string
	attempt int
	session *Session
	lost    chan struct{}
}

// A hold is the state of a Lock. The session refers only to this, so the Lock itself can become unreachable.
type hold struct {
	lockFacts
	exitsOnLoss bool
	isElection  bool
	hasWork     bool // The library runs work under the lock.
	endsAt      time.Time
	releasing   sync.Once

	// The session's mutex guards these fields.
	why        string // This says why the lock was lost.
	isReleased bool
	result     runResult
	passedOn   *stamp // From this time, another client may hold the lock.
	holdLimit  *time.Timer
	contexts   map[context.Context]func(cause error)
}

func newLock(h *hold) *Lock {
	l := &Lock{h.lockFacts, h}
	runtime.SetFinalizer(l, func(l *Lock) {
		if l.Check() == nil {
			go l.session.client.log.Printf("gavel: %s is still held, but no reference is left to release it",
				strings.Join(l.names, ", "))
		}
	})
	return l
}

// newHold creates a held lock. The caller must hold the session's mutex.
func newHold(s *Session, names []string, g grant, w lockConfig) *hold {
	l := &hold{lockFacts: lockFacts{names, g.Token, g.Label, g.Attempt, s, make(chan struct{})}, exitsOnLoss: w.exitsOnLoss,
		isElection: w.isElection, hasWork: w.hasWork, endsAt: time.Now().Add(w.holdAtMost), result: g.unused(),
		contexts: map[context.Context]func(error){}}
	if w.holdAtMost < forever {
		l.holdLimit = time.AfterFunc(w.holdAtMost, func() {
			s.mutex.Lock()
			defer s.mutex.Unlock()
			l.checkExpiry()
		})
	}
	return l
}

// Token returns the fencing token. Pass it to the protected resource, which should check it.
func (l *Lock) Token() int64 { return l.token }

// Label returns the label of a run, or "" unless the lock comes from RunOnce.
func (l *Lock) Label() string { return l.label }

// Attempt returns the number of a run among those of its label, from 1.
func (l *Lock) Attempt() int { return l.attempt }

// Names returns the names of the acquired locks.
func (l *Lock) Names() []string { return append([]string(nil), l.names...) }

// Session returns the session that holds the lock.
func (l *Lock) Session() *Session { return l.session }

// Lost returns a channel that is closed when the lock is lost. Release does not close it.
func (l *Lock) Lost() <-chan struct{} { return l.lost }

// Check returns ErrLost unless the lock is certainly still held. It sends no request, so it is cheap.
func (l *Lock) Check() error {
	l.session.mutex.Lock()
	defer l.session.mutex.Unlock()
	if l.checkExpiry(); l.why != "" || l.isReleased {
		return l.loss()
	}
	return nil
}

// Err returns ErrLost, with the reason, if the lock was lost. The reason includes who asked the holder to
// stop, and why. Unlike Check, it returns nil after a successful release.
func (l *Lock) Err() error {
	l.session.mutex.Lock()
	defer l.session.mutex.Unlock()
	if l.checkExpiry(); l.why != "" {
		return l.loss()
	}
	return nil
}

// Confirm is like Check, but also verifies the fencing token with the cluster.
func (l *Lock) Confirm(ctx context.Context) error {
	s := l.session
	for _, name := range l.names {
		if err := l.Check(); err != nil {
			return err
		}
		r := newRequest("GET", fmt.Sprintf("/v1/locks/%s?token=%d&session=%s", quote(name), l.token, s.id))
		_, err := s.client.members.call(ctx, r, s.timeUntil(s.lostAt()), s.attemptLimit())
		if errors.Is(err, ErrLost) {
			l.markRevoked(name)
		} else if err != nil && l.Check() == nil {
			return err
		}
	}
	return l.Check()
}

// Context returns a context that is cancelled when the lock is released or lost. From Go 1.20,
// context.Cause returns ErrLost after a loss. An acquire with this context fails with the code deadlock instead of
// waiting for the same lock.
func (l *Lock) Context(parent context.Context) (context.Context, context.CancelFunc) {
	ctx, cancel := withCause(withHold(parent, l.hold))
	l.session.mutex.Lock()
	defer l.session.mutex.Unlock()
	l.contexts[ctx] = cancel
	if l.checkExpiry(); l.why != "" {
		cancel(ErrLost)
	} else if l.isReleased {
		cancel(nil)
	}
	return ctx, func() {
		cancel(nil)
		l.session.mutex.Lock()
		defer l.session.mutex.Unlock()
		delete(l.contexts, ctx)
	}
}

// Release releases the lock, and may be called more than once. Its only error is ErrLost, if the lock
// had been lost. If no member responds in time, the lock expires after its TTL.
func (l *Lock) Release() error {
	l.releasing.Do(func() {
		s := l.session
		s.mutex.Lock()
		l.checkExpiry()
		l.isReleased = true
		result := l.result
		if l.why != "" && result != notStarted {
			result = ""
		}
		if l.holdLimit != nil {
			l.holdLimit.Stop()
		}
		l.endContexts(nil)
		s.mutex.Unlock()
		killOrphans(l.hold)

		var wasHeld bool
		// Closing a session reports only whether it still held any lock.
		if s.isSingleLock && len(l.names) == 1 && result == "" {
			wasHeld = s.Close() == nil
		} else {
			wasHeld = s.release(l.names, l.token, result)
			s.forget(l.names)
			if s.isSingleLock || s.isCloseDeferred.Load() {
				s.Close()
			}
		}
		s.mutex.Lock()
		defer s.mutex.Unlock()
		if !wasHeld && l.why == "" {
			l.why = "the lock was revoked"
			close(l.lost)
		}
	})
	return l.Err()
}

// Guard returns the Gavel-Lock header value that makes a write conditional on this lock. With several
// locks, also send their number in the header If-Locks-Held, as the write option Guard does.
func (l *Lock) Guard() string {
	return fmt.Sprintf("%s;token=%d;session=%s", quote(l.names[0]), l.token, l.session.id)
}

func (l *hold) markRevoked(name string) {
	l.session.mutex.Lock()
	defer l.session.mutex.Unlock()
	l.loseToOthers(name + " was revoked")
}

// exitUnlessReleased ends the process before another client can get the lock, which is lost. Keep-alives that are
// confirmed meanwhile postpone that.
func (l *hold) exitUnlessReleased() {
	s := l.session
	for {
		s.mutex.Lock()
		if l.isReleased {
			s.mutex.Unlock()
			return
		}
		left := l.timeUntilExit()
		if left <= 0 {
			exitAfterLoss(l.loss()) // The mutex stays locked, so the caller cannot go on as if the work had finished.
		}
		s.mutex.Unlock()
		time.Sleep(shorter(left, unwindTime/5))
	}
}

func exitAfterLoss(loss error) {
	killDescendants()
	written := make(chan struct{})
	go func() {
		fmt.Fprintf(os.Stderr, "%v; exiting with code %d, because the work has not stopped and the lock may pass to another "+
			"client (gavel.ContinueOnLoss turns this off)\n", loss, ExitLockLost)
		close(written)
	}()
	pause(context.Background(), exitMessageTime, written)
	os.Exit(ExitLockLost)
}

// The caller of the following methods must hold the session's mutex.

func (l *hold) checkExpiry() {
	if l.isReleased {
		return
	}
	if l.session.checkExpiry(); time.Until(l.endsAt) <= 0 {
		l.lose("the lock was held for longer than HoldAtMost")
		l.session.stopKeepAlive() // The session must expire even if the program hangs.
	}
}

// lose marks the lock as lost, although the cluster may still reserve it for this holder.
func (l *hold) lose(why string) {
	if l.why != "" || l.isReleased {
		return
	}
	l.why = why
	if l.exitsOnLoss {
		recordDescendants(l)
		go l.exitUnlessReleased()
	}
	l.endContexts(ErrLost)
	close(l.lost)
}

// loseToOthers marks the lock as lost and available to other clients.
func (l *hold) loseToOthers(why string) {
	if l.passedOn == nil {
		now := l.session.client.now()
		l.passedOn = &now
	}
	l.lose(why)
}

func (l *hold) timeUntilExit() time.Duration {
	s := l.session
	if s.age() >= s.ttl { // The process was suspended.
		l.loseToOthers(l.why)
	}
	if l.passedOn != nil {
		return unwindTime - s.client.since(*l.passedOn)
	}
	return s.exitAt() - s.age()
}

func (l *hold) endContexts(cause error) {
	for _, cancel := range l.contexts {
		cancel(cause)
	}
}

func (l *hold) loss() error {
	return failure(ErrLost, "lock-lost", "%s: %s", strings.Join(l.names, ", "), either(l.why, "the lock was released"))
}
