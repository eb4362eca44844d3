package gavel

import "time"

// A LockOption configures how a lock is acquired and held.
type LockOption interface{ apply(*wish) }

// A SessionOption configures OpenSession, or the session that is opened for a single lock.
type SessionOption func(*terms)

type terms struct{ ttl, lockDelay time.Duration }

type wish struct {
	terms
	hasTerms    bool
	timeout     time.Duration
	holdAtMost  time.Duration
	shared      bool
	limit       *int
	metadata    map[string]any
	exitsOnLoss bool
	session     *Session
}

type lockOption func(*wish)

func (o lockOption) apply(w *wish) { o(w) }

func (o SessionOption) apply(w *wish) {
	o(&w.terms)
	w.hasTerms = true
}

// TTL sets how long a lock outlives the last keep-alive. The default is 15 s.
func TTL(d time.Duration) SessionOption { return func(t *terms) { t.ttl = d } }

// LockDelay sets how long a lock stays unavailable after its holder's session expires.
func LockDelay(d time.Duration) SessionOption { return func(t *terms) { t.lockDelay = d } }

// Timeout limits the wait for the lock. A timeout of 0 tries once without queueing.
func Timeout(d time.Duration) LockOption { return lockOption(func(w *wish) { w.timeout = d }) }

// Shared acquires the lock in shared mode.
func Shared() LockOption { return lockOption(func(w *wish) { w.shared = true }) }

// Limit makes the lock a semaphore with at most n holders.
func Limit(n int) LockOption { return lockOption(func(w *wish) { w.limit = &n }) }

// Metadata attaches data that any client can see when it inspects the lock.
func Metadata(m map[string]any) LockOption { return lockOption(func(w *wish) { w.metadata = m }) }

// HoldAtMost limits the hold time, after which the lock is treated as lost and expires.
func HoldAtMost(d time.Duration) LockOption { return lockOption(func(w *wish) { w.holdAtMost = d }) }

// ExitOnLoss exits the process with ExitLockLost unless a lost lock is released in time.
func ExitOnLoss() LockOption { return lockOption(func(w *wish) { w.exitsOnLoss = true }) }

// InSession uses an existing session instead of a new one. A session cannot acquire the same name twice.
func InSession(s *Session) LockOption { return lockOption(func(w *wish) { w.session = s }) }

func wishOf(options []LockOption) (wish, error) {
	w := wish{terms: terms{ttl: defaultTTL}, timeout: forever, holdAtMost: forever}
	for _, option := range options {
		option.apply(&w)
	}
	if w.session != nil && (w.hasTerms || w.holdAtMost < forever) {
		return w, misuse("TTL, LockDelay and HoldAtMost cannot be used with an existing session")
	}
	if w.holdAtMost <= 0 {
		return w, misuse("HoldAtMost must be positive")
	}
	return w, nil
}
