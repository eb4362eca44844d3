package gavel

import (
	"context"
	"errors"
	"sync/atomic"
)

// A RegisterOption configures Register. Every SessionOption is one, and so are ContentType, Author and Reason.
type RegisterOption interface{ applyToRegistration(*Registration) }

type registerOption func(*Registration)

func (o registerOption) applyToRegistration(r *Registration) { o(r) }
func (o SessionOption) applyToRegistration(r *Registration) {
	r.sessionOptions = append(r.sessionOptions, o)
}
func (o WriteOption) applyToRegistration(r *Registration) { r.writeOptions = append(r.writeOptions, o) }

// OnRegistered sets a function that is called with true each time the key is registered, including the first, and
// with false each time its session is lost. The calls are made in order, on another goroutine.
func OnRegistered(report func(registered bool)) RegisterOption {
	return registerOption(func(r *Registration) { r.onRegistered = report })
}

// A Registration keeps an ephemeral key until Close. After its session is lost, it opens a new one and puts the
// key again. It does not restore a key that another client overwrites or deletes while the session lives.
// It is safe for concurrent use.
type Registration struct {
	client         *Client
	key            string
	sessionOptions []SessionOption
	writeOptions   []WriteOption
	onRegistered   func(bool)
	callbacks      callbackQueue
	stop           context.CancelFunc
	stopped        chan struct{}

	// writing is a mutex whose wait can be cancelled. It guards the value, and is held during each put.
	writing chan struct{}
	value   []byte
	session atomic.Pointer[Session]
}

// Register puts an ephemeral key and keeps it registered. The caller must close the result; cancelling ctx only
// stops the first registration.
func (c *Client) Register(ctx context.Context, key string, value []byte, options ...RegisterOption) (*Registration, error) {
	r := &Registration{client: c, key: key, value: cloneBytes(value), callbacks: callbackQueue{client: c},
		stopped: make(chan struct{}), writing: make(chan struct{}, 1)}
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
	return r, nil
}

// Registered reports whether the session of the key is alive. It sends no request.
func (r *Registration) Registered() bool { return r.session.Load().Check() == nil }

// Update replaces the value. While the key is not registered, it only keeps the value for the next registration.
// The value is also kept after ErrUnavailable, but not if the cluster rejects it.
func (r *Registration) Update(ctx context.Context, value []byte) error {
	return r.whileWriting(ctx, func() (err error) {
		select {
		case <-r.stopped:
			return failure(nil, "closed", "the registration of %s is closed", r.key)
		default:
		}
		if s := r.session.Load(); s.Check() == nil {
			if err = r.put(ctx, s, value); asError(err).Code == "session-not-found" {
				s.expire()
				err = nil
			}
		}
		if err == nil || errors.Is(err, ErrUnavailable) {
			r.value = cloneBytes(value)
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

func (r *Registration) maintain(ctx context.Context) {
	defer close(r.stopped)
	for ctx.Err() == nil {
		s := r.session.Load()
		select {
		case <-ctx.Done():
		case <-s.Lost():
			r.report(false)
			r.registerAgain(ctx)
		}
		// The cluster may still have a lost session. Closing it last leaves no gap in which the key is missing.
		s.Close()
	}
	r.session.Load().Close()
}

func (r *Registration) registerAgain(ctx context.Context) {
	for rest := firstPause; ; rest = shorter(2*rest, longestPause) {
		err := r.register(ctx)
		if err == nil || pause(ctx, rest, nil) != nil {
			return
		}
		if rest == firstPause {
			r.client.log.Printf("gavel: %s could not be registered again, and the client keeps trying: %v", r.key, err)
		}
	}
}

func (r *Registration) register(ctx context.Context) error {
	s, err := r.client.OpenSession(ctx, r.sessionOptions...)
	if err != nil {
		return err
	}
	err = r.whileWriting(ctx, func() error {
		err := r.put(ctx, s, r.value)
		if err == nil {
			r.session.Store(s)
			r.report(true)
		}
		return err
	})
	if err != nil {
		s.Close()
	}
	return err
}

func (r *Registration) put(ctx context.Context, s *Session, value []byte) error {
	_, err := r.client.Put(ctx, r.key, value, append([]WriteOption{Ephemeral(s)}, r.writeOptions...)...)
	return err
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

func (r *Registration) report(registered bool) {
	if r.onRegistered != nil {
		r.callbacks.add(func() { r.onRegistered(registered) })
	}
}
