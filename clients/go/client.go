// Package gavel is the client for Gavel: distributed locks, leader election and configuration.
//
//	client, err := gavel.New(gavel.Settings{})
//	…
//	err = client.WithLock(ctx, "deploy", func(ctx context.Context, lock *gavel.Lock) error {
//		return store(ctx, part, lock.Token())
//	})
package gavel

import (
	"context"
	"errors"
	"log"
	"sync/atomic"
	"time"
)

// Settings configures a Client. All fields are optional. A GAVEL_ variable that is set but empty is an error.
type Settings struct {
	Endpoints []string // Each is http://HOST:PORT, HOST or unix:/PATH. The default is GAVEL_ENDPOINTS.
	TokenFile string   // The default is GAVEL_TOKEN_FILE.
	CA        string   // The default is GAVEL_CA. Revocation lists in the file apply to new connections.
	Cert      string   // The default is GAVEL_CERT.
	CertKey   string   // The default is GAVEL_CERT_KEY, else the .key file beside Cert.

	// Clock returns the time since a fixed moment. It must advance while the machine is suspended.
	Clock func() time.Duration
	// Log receives the warnings. The default is the standard logger.
	Log *log.Logger
}

// A ClientOption configures NewWithOptions.
type ClientOption func(*clientConfig)

type clientConfig struct {
	author, sessionName string
	jwtFile             string
	fingerprint         string
	discovers           *bool
	environment         environment
	hasEmpty            bool // JWTFile or ClusterFingerprint was given "", and would otherwise have no effect.
}

// DefaultAuthor sets the author of every write that has no Author option.
func DefaultAuthor(author string) ClientOption { return func(c *clientConfig) { c.author = author } }

// DefaultSessionName sets the name of every session that has no SessionName option. Otherwise it is HOST:PID.
func DefaultSessionName(name string) ClientOption {
	return func(c *clientConfig) { c.sessionName = name }
}

// JWTFile makes the client sign in with the JWT in this file, and renew its access token. The default is
// GAVEL_JWT_FILE. It cannot be combined with Settings.TokenFile.
func JWTFile(path string) ClientOption {
	return func(c *clientConfig) { c.jwtFile, c.hasEmpty = path, c.hasEmpty || path == "" }
}

// ClusterFingerprint makes the client use only the cluster with this fingerprint. The default is
// GAVEL_CLUSTER_FINGERPRINT, or else the first cluster that responds. If all endpoints belong to other clusters, calls
// return ErrUnavailable with the code wrong-cluster.
func ClusterFingerprint(fingerprint string) ClientOption {
	return func(c *clientConfig) { c.fingerprint, c.hasEmpty = fingerprint, c.hasEmpty || fingerprint == "" }
}

// Discover sets whether the client falls back to the addresses that the cluster advertises when its endpoints fail.
// The default is GAVEL_DISCOVER, or else true.
func Discover(enabled bool) ClientOption { return func(c *clientConfig) { c.discovers = &enabled } }

// IgnoreEnvironment makes the client ignore the GAVEL_ variables.
func IgnoreEnvironment() ClientOption {
	return func(c *clientConfig) { c.environment.isIgnored = true }
}

// A Client talks to one cluster. It is safe for concurrent use.
type Client struct {
	members   *members
	sequencer *sequencer
	feed      *feed
	clock     func() time.Duration
	log       *log.Logger
	defaults  clientConfig

	keepAlives        *members // All sessions leave a member together.
	suspends          suspendDetector
	keepAliveSlots    chan struct{} // This has an element for each keep-alive that has just been sent.
	enclosingSessions string        // These are the sessions of the `gavel lock` commands that run this process.

	hasWarnedOfTTL atomic.Bool
}

// New validates the settings and returns a Client. It does not contact the cluster.
func New(settings Settings) (*Client, error) { return NewWithOptions(settings) }

// NewWithOptions is New with options.
func NewWithOptions(settings Settings, options ...ClientOption) (*Client, error) {
	var config clientConfig
	for _, option := range options {
		option(&config)
	}
	if config.hasEmpty {
		return nil, badArgument("JWTFile and ClusterFingerprint require a non-empty argument")
	}
	if err := checkNote("author", config.author); err != nil {
		return nil, err
	}
	if settings.Log == nil {
		settings.Log = log.Default()
	}
	enclosing := config.environment.get("GAVEL_ENCLOSING_SESSIONS")
	cluster, err := newCluster(settings, config)
	if err != nil {
		return nil, err
	}
	c := &Client{members: &members{cluster: cluster}, clock: settings.Clock, log: settings.Log, defaults: config,
		keepAlives: &members{cluster: cluster}, keepAliveSlots: make(chan struct{}, mostKeepAlives), enclosingSessions: enclosing}
	c.sequencer, c.feed, c.suspends.client = &sequencer{client: c}, newFeed(c), c
	if cluster.files.jwt.path != "" {
		cluster.signIn = &signIn{client: c, file: &cluster.files.jwt}
	}
	if c.clock == nil {
		c.clock = suspendAwareClock()
	}
	return c, nil
}

// Close closes idle connections. Locks stay held, and watches, caches and registrations continue.
func (c *Client) Close() { c.members.closeIdle() }

// Work is a function that runs under a lock. Its context is cancelled when the lock is lost, and the work must then
// return. Acquiring the same lock with that context fails with the code deadlock, unless it is shared or a semaphore
// and can be granted at once.
type Work func(ctx context.Context, lock *Lock) error

// WithLock acquires the lock and runs work. The lock is released when work returns or panics, not when
// ctx is cancelled.
//
// If the lock is lost, the context of work is cancelled at once. If work still runs when the lock could pass to
// another client, the process exits with ExitLockLost, unless the options include ContinueOnLoss.
//
// A cancelled exec.CommandContext kills only the command itself. On Linux, the descendants of every child process that
// has exited since the loss, or since ctx was cancelled, are therefore killed before the lock is released, except with
// ContinueOnLoss. If this process is killed by a signal, its subprocesses run on without the lock; run the program
// under `gavel lock` to prevent that.
//
// It returns the error of work, or ErrLost if the lock was lost and work returned nil or the error of its context.
func (c *Client) WithLock(ctx context.Context, name string, work Work, options ...LockOption) error {
	return c.WithLocks(ctx, []string{name}, work, options...)
}

// WithLocks is WithLock for several locks, which are granted atomically with one fencing token.
func (c *Client) WithLocks(ctx context.Context, names []string, work Work, options ...LockOption) error {
	lock, err := c.AcquireAll(ctx, names, forWork(options)...)
	if err != nil {
		return err
	}
	return runWithLock(ctx, lock, work)
}

// Acquire waits for the lock. The caller must release it; cancelling ctx only stops the wait. The caller
// must also stop its work after a loss: use Lock.Context, Lock.Lost or ExitOnLoss.
func (c *Client) Acquire(ctx context.Context, name string, options ...LockOption) (*Lock, error) {
	return c.AcquireAll(ctx, []string{name}, options...)
}

// AcquireAll is Acquire for several locks, which are granted atomically with one fencing token.
func (c *Client) AcquireAll(ctx context.Context, names []string, options ...LockOption) (*Lock, error) {
	config, err := c.newLockConfig(options)
	if err != nil {
		return nil, err
	}
	return c.acquire(ctx, names, config)
}

// OpenSession opens a session for ephemeral keys, or for many locks to share. The caller must close it;
// cancelling ctx only stops the request that opens it.
func (c *Client) OpenSession(ctx context.Context, options ...SessionOption) (*Session, error) {
	config := c.newSessionConfig()
	for _, option := range options {
		option(&config)
	}
	r, err := config.request(false)
	if err != nil {
		return nil, err
	}
	return c.open(ctx, r, config, false, usualPatience)
}

// forWork adds the defaults of a lock whose work the library runs.
func forWork(options []LockOption) []LockOption {
	defaults := lockOption(func(w *lockConfig) { w.hasWork, w.exitsOnLoss = true, true })
	return append([]LockOption{defaults}, options...)
}

func runWithLock(outer context.Context, lock *Lock, work Work) (err error) {
	parent, stopRecording := recordBeforeCancellation(outer, lock.hold)
	ctx, cancel := lock.Context(parent)
	defer func() {
		isCancelledByLoss := errors.Is(err, context.Canceled) && outer.Err() == nil && ctx.Err() != nil
		stopRecording()
		cancel()
		if loss := lock.Release(); loss != nil && (err == nil || err == ErrLost || isCancelledByLoss) {
			err = loss
		}
	}()
	if err := lock.Check(); err != nil {
		return err
	}
	return work(ctx, lock)
}

// A delayedContext is its parent, except that it reports the cancellation only when done is closed.
type delayedContext struct {
	context.Context
	done chan struct{}
}

func (c delayedContext) Done() <-chan struct{} { return c.done }

func (c delayedContext) Err() error {
	select {
	case <-c.done:
		return c.Context.Err()
	default:
		return nil
	}
}

// recordBeforeCancellation returns a context that passes on the cancellation of outer after it has recorded the
// descendants. Nothing is recorded after stop has returned.
func recordBeforeCancellation(outer context.Context, l *hold) (_ context.Context, stop func()) {
	if !l.exitsOnLoss || outer.Done() == nil || outer.Err() != nil {
		return outer, func() {}
	}
	delayed, stopping := delayedContext{outer, make(chan struct{})}, make(chan struct{})
	go func() {
		select {
		case <-outer.Done():
			recordDescendants(l)
			close(delayed.done)
		case <-stopping:
		}
	}()
	return delayed, func() {
		select {
		case <-delayed.done:
		case stopping <- struct{}{}:
		}
	}
}
