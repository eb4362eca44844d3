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
	"unicode/utf8"
)

// Settings configures a Client. All fields are optional.
type Settings struct {
	Endpoints []string // Each is http://HOST:PORT, HOST or unix:/PATH. The default is GAVEL_ENDPOINTS.
	TokenFile string   // The default is GAVEL_TOKEN_FILE.
	CA        string   // The default is GAVEL_CA.
	Cert      string   // The default is GAVEL_CERT.
	CertKey   string   // The default is GAVEL_CERT_KEY, else the .key file beside Cert.

	// Clock returns the time since a fixed moment. It must advance while the machine is suspended.
	Clock func() time.Duration
	// Log receives the warnings. The default is the standard logger.
	Log *log.Logger
}

// A Client talks to one cluster. It is safe for concurrent use.
type Client struct {
	members   *members
	sequencer *sequencer
	clock     func() time.Duration
	log       *log.Logger

	hasWarnedOfTTL atomic.Bool
	// oldClusterUntil is the clock time until which the cluster counts as too old to open a session within an
	// acquire.
	oldClusterUntil atomic.Pointer[time.Duration]
}

// New validates the settings and returns a Client. It does not contact the cluster.
func New(settings Settings) (*Client, error) {
	members, err := newMembers(settings)
	if err != nil {
		return nil, err
	}
	c := &Client{members: members, clock: settings.Clock, log: settings.Log}
	c.sequencer = &sequencer{client: c}
	if c.clock == nil {
		c.clock = suspendAwareClock()
	}
	if c.log == nil {
		c.log = log.Default()
	}
	return c, nil
}

// Close closes idle connections. Locks stay held.
func (c *Client) Close() { c.members.idle.close() }

// Work is a function that runs under a lock. Its context is cancelled when the lock is lost.
type Work func(ctx context.Context, lock *Lock) error

// WithLock acquires the lock and runs work. The lock is released when work returns or panics, not when
// ctx is cancelled.
//
// It returns the error of work, or ErrLost if work outlived the lock or was cancelled by its loss.
func (c *Client) WithLock(ctx context.Context, name string, work Work, options ...LockOption) error {
	return c.WithLocks(ctx, []string{name}, work, options...)
}

// WithLocks is WithLock for several locks, which are granted atomically with one fencing token.
func (c *Client) WithLocks(ctx context.Context, names []string, work Work, options ...LockOption) error {
	lock, err := c.AcquireAll(ctx, names, options...)
	if err != nil {
		return err
	}
	return runWithLock(ctx, lock, work)
}

// Acquire waits for the lock. The caller must release it; cancelling ctx only stops the wait.
func (c *Client) Acquire(ctx context.Context, name string, options ...LockOption) (*Lock, error) {
	return c.AcquireAll(ctx, []string{name}, options...)
}

// AcquireAll is Acquire for several locks, which are granted atomically with one fencing token.
func (c *Client) AcquireAll(ctx context.Context, names []string, options ...LockOption) (*Lock, error) {
	config, err := newLockConfig(options)
	if err != nil {
		return nil, err
	}
	return c.acquire(ctx, names, config)
}

// Lead is WithLock for leader election. The key called name holds value for the leader's term.
func (c *Client) Lead(ctx context.Context, name, value string, work Work, options ...LockOption) error {
	lock, err := c.AcquireLead(ctx, name, value, options...)
	if err != nil {
		return err
	}
	return runWithLock(ctx, lock, work)
}

// AcquireLead is Acquire for leader election.
func (c *Client) AcquireLead(ctx context.Context, name, value string, options ...LockOption) (*Lock, error) {
	config, err := newLockConfig(options)
	if err != nil {
		return nil, err
	}
	if config.session != nil || config.shared || config.limit != nil {
		return nil, badArgument("an election cannot use a shared lock or an existing session")
	}
	lock, err := c.acquire(ctx, []string{name}, config)
	if err != nil {
		return nil, err
	}
	how := []WriteOption{Guard(lock), Ephemeral(lock.session)}
	if utf8.ValidString(value) {
		how = append(how, ContentType("text/plain; charset=utf-8"))
	}
	if _, err = c.Put(ctx, name, []byte(value), how...); err == nil {
		err = lock.Check()
	}
	if err != nil {
		lock.Release()
		return nil, err
	}
	return lock, nil
}

// OpenSession opens a session for ephemeral keys, or for many locks to share. The caller must close it;
// cancelling ctx only stops the request that opens it.
func (c *Client) OpenSession(ctx context.Context, options ...SessionOption) (*Session, error) {
	config := sessionConfig{ttl: defaultTTL}
	for _, option := range options {
		option(&config)
	}
	r, err := config.request(false)
	if err != nil {
		return nil, err
	}
	return c.open(ctx, r, config, false, usualPatience)
}

func runWithLock(outer context.Context, lock *Lock, work Work) (err error) {
	ctx, cancel := lock.Context(outer)
	defer func() {
		isCancelledByLoss := errors.Is(err, context.Canceled) && outer.Err() == nil && ctx.Err() != nil
		cancel()
		if loss := lock.Release(); loss != nil && (err == nil || isCancelledByLoss) {
			err = loss
		}
	}()
	if err := lock.Check(); err != nil {
		return err
	}
	return work(ctx, lock)
}
