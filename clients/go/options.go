package gavel

import "time"

// A LockOption says how a lock is to be got and held.
type LockOption interface{ apply(*wish) }

// A SessionOption is for OpenSession, or for the session that a lock has to itself.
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

// TTL is how long a dead holder keeps others out. The default is 15 s.
func TTL(d time.Duration) SessionOption { return func(t *terms) { t.ttl = d } }

// LockDelay is how long nobody gets the lock after its holder has lapsed.
func LockDelay(d time.Duration) SessionOption { return func(t *terms) { t.lockDelay = d } }

// Timeout bounds the wait, and not the hold. A timeout of 0 does not queue.
func Timeout(d time.Duration) LockOption { return lockOption(func(w *wish) { w.timeout = d }) }

// Shared lets others hold the lock who also ask for it shared.
func Shared() LockOption { return lockOption(func(w *wish) { w.shared = true }) }

// Limit lets at most n share the lock.
func Limit(n int) LockOption { return lockOption(func(w *wish) { w.limit = &n }) }

// Metadata is shown to whoever looks at the lock.
func Metadata(m map[string]any) LockOption { return lockOption(func(w *wish) { w.metadata = m }) }

// HoldAtMost bounds a program that hangs: the lock then counts as lost, and lapses.
func HoldAtMost(d time.Duration) LockOption { return lockOption(func(w *wish) { w.holdAtMost = d }) }

// ExitOnLoss ends the process with ExitLockLost unless a lost lock is released in time.
func ExitOnLoss() LockOption { return lockOption(func(w *wish) { w.exitsOnLoss = true }) }

// InSession holds the lock in that session, in place of one of its own. A session refuses a name twice.
func InSession(s *Session) LockOption { return lockOption(func(w *wish) { w.session = s }) }

func wishOf(options []LockOption) (wish, error) {
	w := wish{terms: terms{ttl: defaultTTL}, timeout: forever, holdAtMost: forever}
	for _, option := range options {
		option.apply(&w)
	}
	if w.session != nil && (w.hasTerms || w.holdAtMost < forever) {
		return w, misuse("TTL, LockDelay and HoldAtMost need a session of the lock alone")
	}
	if w.holdAtMost <= 0 {
		return w, misuse("HoldAtMost leaves no time")
	}
	return w, nil
}
