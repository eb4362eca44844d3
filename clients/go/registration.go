package gavel

import (
	"context"
	"errors"
	"sync"
	"sync/atomic"
	"time"
)

// A RegisterOption configures Register. Every SessionOption is one, and so are ContentType, Author and Reason.
type RegisterOption interface{ applyToRegistration(*Registration) }

type registerOption func(*Registration)

func (o registerOption) applyToRegistration(r *Registration) { o(r) }
func (o SessionOption) applyToRegistration(r *Registration) {
	r.sessionOptions = append(r.sessionOptions, o)
}
func (o WriteOption) applyToRegistration(r *Registration) { r.writeOptions = append(r.writeOptions, o) }

// OnRegistered sets a function that is called each time the result of Registered changes, beginning with true. Close
// does not call it. The calls are made in order, on another goroutine.
func OnRegistered(report func(registered bool)) RegisterOption {
	return registerOption(func(r *Registration) { r.onRegistered = report })
}

// A Registration keeps an ephemeral key until Close. It puts the key again after the key is deleted or its session is
// lost. If another client has replaced the key, it waits until that key is gone. Noticing a change of the key requires
// the permission to read it. A Registration is safe for concurrent use.
type Registration struct {
	client         *Client
	key            string
	sessionOptions []SessionOption
	writeOptions   []WriteOption
	onRegistered   func(bool)
	callbacks      callbackQueue
	stop           context.CancelFunc
	stopped        chan struct{}
	wake           chan struct{} // The key may differ from the wanted value.
	session        atomic.Pointer[Session]

	// writing is a mutex whose wait can be cancelled. It guards the next two fields, and is held during each put.
	writing   chan struct{}
	wanted    []byte
	confirmed int64 // This is the revision at which the wanted value was put, or 0.

	mutex     sync.Mutex
	isPresent bool
}

// Register puts an ephemeral key and keeps it registered. It takes the key over from an earlier registration, but
// fails with the code key-not-ephemeral if an ordinary key has that name. The caller must close the result; cancelling
// ctx only stops the first registration.
func (c *Client) Register(ctx context.Context, key string, value []byte, options ...RegisterOption) (*Registration, error) {
	r := &Registration{client: c, key: key, wanted: cloneBytes(value), callbacks: callbackQueue{client: c},
		stopped: make(chan struct{}), wake: make(chan struct{}, 1), writing: make(chan struct{}, 1)}
	for _, option := range options {
		option.applyToRegistration(r)
	}
	if w := newWriteConfig(r.writeOptions); w != (writeConfig{contentType: w.contentType, author: w.author, reason: w.reason}) {
		return nil, badArgument("Register accepts only the write options ContentType, Author and Reason")
	}
	if err := r.register(ctx); err != nil {
		return nil, err
	}
	ctx, r.stop = context.WithCancel(context.Background())
	go r.maintain(ctx)
	go r.follow(ctx)
	return r, nil
}

// Registered reports whether the key exists and belongs to this registration. It sends no request.
func (r *Registration) Registered() bool {
	r.mutex.Lock()
	defer r.mutex.Unlock()
	return r.isPresent && r.session.Load().Check() == nil
}

// Update replaces the value. While the key is not registered, it only keeps the value for the next registration.
// After ErrUnavailable or a cancellation, the value is put in the background. It is dropped if the cluster rejects it.
func (r *Registration) Update(ctx context.Context, value []byte) error {
	return r.whileWriting(ctx, func() error {
		select {
		case <-r.stopped:
			return failure(nil, "closed", "the registration of %s is closed", r.key)
		default:
		}
		wanted, confirmed := r.wanted, r.confirmed
		r.wanted, r.confirmed = cloneBytes(value), 0
		s := r.session.Load()
		if s.Check() != nil {
			return nil
		}
		err := r.reconcile(ctx, s)
		switch {
		case asError(err).Code == "session-not-found":
			return nil
		case errors.Is(err, ErrUnavailable) || err != nil && ctx.Err() != nil:
			signal(r.wake)
		case err != nil:
			r.wanted, r.confirmed = wanted, confirmed
		}
		return err
	})
}

// Close deletes the key by closing its session, and may be called more than once. If no member responds in time,
// the key is deleted when the session expires.
func (r *Registration) Close() {
	r.stop()
	<-r.stopped
}

// follow wakes the registration at each change of its key.
func (r *Registration) follow(ctx context.Context) {
	p := r.client.newPoller(filter{name: r.key, isKey: true}, func(error, time.Duration) {})
	for {
		err := observe(ctx, p, r.key, func(*Entry, error) bool {
			signal(r.wake)
			return true
		})
		if asError(err).Status == 403 || pause(ctx, longestPause, nil) != nil {
			return
		}
	}
}

func (r *Registration) maintain(ctx context.Context) {
	defer close(r.stopped)
	for ctx.Err() == nil {
		s := r.session.Load()
		r.keepKey(ctx, s)
		if ctx.Err() == nil {
			r.setPresent(s, false)
			r.retry(ctx, func() error { return r.register(ctx) })
		}
		// The cluster may still have a lost session. Closing it last leaves no gap in which the key is missing.
		s.Close()
	}
	r.session.Load().Close()
}

// keepKey returns when the session is lost or ctx is done.
func (r *Registration) keepKey(ctx context.Context, s *Session) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	go cancelOn(ctx, s.Lost(), cancel)
	for pause(ctx, forever, r.wake) == nil {
		r.retry(ctx, func() error {
			return r.whileWriting(ctx, func() error { return r.reconcile(ctx, s) })
		})
	}
}

func (r *Registration) retry(ctx context.Context, attempt func() error) {
	for rest := firstPause; ; rest = shorter(2*rest, longestPause) {
		err := attempt()
		if err == nil || pause(ctx, rest, nil) != nil {
			return
		}
		if rest == firstPause {
			r.client.log.Printf("gavel: %s could not be registered again, and the client keeps trying: %v", r.key, err)
		}
	}
}

// register moves the registration to a new session.
func (r *Registration) register(ctx context.Context) error {
	s, err := r.client.OpenSession(ctx, r.sessionOptions...)
	if err != nil {
		return err
	}
	err = r.whileWriting(ctx, func() error {
		r.confirmed = 0
		return r.reconcile(ctx, s)
	})
	if err != nil {
		s.Close()
	}
	return err
}

// reconcile puts the wanted value in s, unless it is there or the key is another client's. The caller must hold
// r.writing.
func (r *Registration) reconcile(ctx context.Context, s *Session) error {
	w, earlier := newWriteConfig(r.writeOptions), r.session.Load()
	w.session = s
	var isOwn bool
	revision, err := r.client.putEphemeral(ctx, r.key, r.wanted, w, func(found keyState) bool {
		if isOwn = found.isHidden || found.Session == s.id; isOwn {
			return r.confirmed == 0 || !found.isHidden && found.Revision != r.confirmed
		}
		r.setPresent(s, false)
		return earlier == nil || found.Revision == 0 || found.Session == earlier.id
	})
	switch refusal := asError(err); {
	case refusal.Code == "session-not-found":
		s.expire(refusal)
		return err
	case err != nil:
		return err
	case revision != 0:
		r.confirmed, isOwn = revision, true
	}
	r.session.Store(s)
	r.setPresent(s, isOwn)
	return nil
}

func (r *Registration) whileWriting(ctx context.Context, work func() error) error {
	select {
	case r.writing <- struct{}{}:
		defer func() { <-r.writing }()
		return work()
	case <-ctx.Done():
		return ctx.Err()
	}
}

func (r *Registration) setPresent(s *Session, isPresent bool) {
	r.mutex.Lock()
	defer r.mutex.Unlock()
	if isPresent = isPresent && s.Check() == nil; isPresent == r.isPresent {
		return
	}
	if r.isPresent = isPresent; r.onRegistered != nil {
		r.callbacks.add(func() { r.onRegistered(isPresent) })
	}
}
