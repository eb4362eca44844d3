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
	"os"
	"sync/atomic"
	"time"
)

// Settings configures a Client. All fields are optional.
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
	getenv              func(string) string
}

// DefaultAuthor sets the author of every write that has no Author option.
func DefaultAuthor(author string) ClientOption { return func(c *clientConfig) { c.author = author } }

// DefaultSessionName sets the name of every session that has no SessionName option. Otherwise it is HOST:PID.
func DefaultSessionName(name string) ClientOption {
	return func(c *clientConfig) { c.sessionName = name }
}

// JWTFile makes the client sign in with the JWT in this file, and renew its access token. The default is
// GAVEL_JWT_FILE. It cannot be combined with Settings.TokenFile.
func JWTFile(path string) ClientOption { return func(c *clientConfig) { c.jwtFile = path } }

// IgnoreEnvironment makes the client ignore the GAVEL_ variables.
func IgnoreEnvironment() ClientOption {
	return func(c *clientConfig) { c.getenv = func(string) string { return "" } }
}

// A Client talks to one cluster. It is safe for concurrent use.
type Client struct {
	members   *members
	sequencer *sequencer
	clock     func() time.Duration
	log       *log.Logger
	defaults  clientConfig

	hasWarnedOfTTL     atomic.Bool
	hasWarnedOfCutList atomic.Bool
	// oldClusterUntil is the clock time until which the cluster counts as too old to open a session within an
	// acquire.
	oldClusterUntil atomic.Pointer[time.Duration]
}

// New validates the settings and returns a Client. It does not contact the cluster.
func New(settings Settings) (*Client, error) { return NewWithOptions(settings) }

// NewWithOptions is New with options.
func NewWithOptions(settings Settings, options ...ClientOption) (*Client, error) {
	config := clientConfig{getenv: os.Getenv}
	for _, option := range options {
		option(&config)
	}
	if err := checkNote("author", config.author); err != nil {
		return nil, err
	}
	if settings.Log == nil {
		settings.Log = log.Default()
	}
	members, err := newMembers(settings, config)
	if err != nil {
		return nil, err
	}
	c := &Client{members: members, clock: settings.Clock, log: settings.Log, defaults: config}
	c.sequencer = &sequencer{client: c}
	if members.files.jwt.path != "" {
		members.signIn = &signIn{client: c, file: &members.files.jwt}
	}
	if c.clock == nil {
		c.clock = suspendAwareClock()
	}
	return c, nil
}

// Close closes idle connections. Locks stay held, and watches, caches and registrations continue.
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
