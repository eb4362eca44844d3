package gavel

import "time"

// A LockOption configures how a lock is acquired and held.
type LockOption interface{ apply(*lockConfig) }

// A SessionOption configures OpenSession, Register, or the session that is opened for a single lock.
type SessionOption func(*sessionConfig)

type sessionConfig struct {
	ttl, lockDelay time.Duration
	name           string
}

type lockConfig struct {
	sessionConfig
	hasSessionConfig bool
	timeout          time.Duration
	holdAtMost       time.Duration
	shared           bool
	limit            *int
	metadata         map[string]any
	exitsOnLoss      bool
	isElection       bool
	isRun            bool
	hasWork          bool
	session          *Session
	run              object // These fields of the acquire make its grant a run.
}

type lockOption func(*lockConfig)

func (o lockOption) apply(w *lockConfig) { o(w) }

func (o SessionOption) apply(w *lockConfig) {
	o(&w.sessionConfig)
	w.hasSessionConfig = true
}

// TTL sets how long a lock outlives the last keep-alive. The default is 15 s.
func TTL(d time.Duration) SessionOption { return func(t *sessionConfig) { t.ttl = d } }

// LockDelay sets how long a lock stays unavailable after its holder's session expires.
func LockDelay(d time.Duration) SessionOption { return func(t *sessionConfig) { t.lockDelay = d } }

// SessionName sets the name that other clients see when they inspect the session or its locks.
func SessionName(name string) SessionOption { return func(t *sessionConfig) { t.name = name } }

// Timeout limits the wait for the lock, which also continues through an outage. A timeout of 0 tries once without
// queueing, and a negative one is an error.
func Timeout(d time.Duration) LockOption { return lockOption(func(w *lockConfig) { w.timeout = d }) }

// Shared acquires the lock in shared mode.
func Shared() LockOption { return lockOption(func(w *lockConfig) { w.shared = true }) }

// Limit makes the lock a semaphore with at most n holders.
func Limit(n int) LockOption { return lockOption(func(w *lockConfig) { w.limit = &n }) }

// Metadata attaches data that any client can see when it inspects the lock.
func Metadata(m map[string]any) LockOption { return lockOption(func(w *lockConfig) { w.metadata = m }) }

// HoldAtMost limits the hold time, after which the lock is treated as lost and expires.
func HoldAtMost(d time.Duration) LockOption {
	return lockOption(func(w *lockConfig) { w.holdAtMost = d })
}

// ContinueOnLoss keeps the process running when the work of WithLock, WithLocks or Lead outlives its lock. The
// caller must then make sure that the work does no harm while another client holds the lock.
func ContinueOnLoss() LockOption { return lockOption(func(w *lockConfig) { w.exitsOnLoss = false }) }

// ExitOnLoss exits the process with ExitLockLost unless a lost lock is released before it can pass to another
// client. On Linux, it first kills the descendants of the process. This is the default of WithLock, WithLocks and Lead.
func ExitOnLoss() LockOption { return lockOption(func(w *lockConfig) { w.exitsOnLoss = true }) }

// InSession uses an existing session instead of a new one. A session cannot acquire the same name twice.
func InSession(s *Session) LockOption { return lockOption(func(w *lockConfig) { w.session = s }) }

func (c *Client) newSessionConfig() sessionConfig {
	return sessionConfig{ttl: defaultTTL, name: c.defaults.sessionName}
}

func (c *Client) newLockConfig(options []LockOption) (lockConfig, error) {
	w := lockConfig{sessionConfig: c.newSessionConfig(), timeout: forever, holdAtMost: forever}
	for _, option := range options {
		option.apply(&w)
	}
	if w.session != nil && (w.hasSessionConfig || w.holdAtMost < forever) {
		return w, badArgument("TTL, LockDelay, SessionName and HoldAtMost cannot be used with an existing session")
	}
	if !w.isRun && w.run != nil {
		return w, badArgument("Label, Every, Offset and Attempts are options of RunOnce")
	}
	if w.isRun && (w.run["once"] == "" || w.run["once"] == nil && w.run["every"] == nil) {
		return w, badArgument("RunOnce requires a Label that is not empty, or Every")
	}
	if w.timeout < 0 {
		return w, badArgument("Timeout must not be negative: pass 0 to try once, or omit it for no limit")
	}
	if w.holdAtMost <= 0 {
		return w, badArgument("HoldAtMost must be positive")
	}
	return w, nil
}
