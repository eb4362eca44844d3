package gavel

import (
	"context"
	"errors"
	"sync/atomic"
	"time"
)

const (
	usualPatience = 15 * time.Second
	usualAttempt  = 5 * time.Second
	longestWait   = 25 * time.Second // Proxies close an idle request after 30 to 60 s.
	firstPause    = 50 * time.Millisecond
	longestPause  = time.Second
)

// members presents the cluster as one server. Any member can serve any request, so a failed request is retried
// at the next one.
type members struct {
	endpoints []endpoint
	files     credentials
	current   atomic.Int32
	// This is the highest Gavel-Revision received. A race may leave it lower, which is safe.
	revision atomic.Int64
	idle     pool
}

func newMembers(settings Settings) (*members, error) {
	files := credentialsOf(settings)
	endpoints, err := endpointsOf(settings.Endpoints, files.ca != "" || files.cert != "")
	if err != nil {
		return nil, err
	}
	for _, each := range endpoints {
		if files.tokenFile != "" && !each.isPrivate() {
			return nil, badArgument("an access token requires an https://, unix: or loopback endpoint")
		}
	}
	return &members{endpoints: endpoints, files: files}, nil
}

// clone returns the same members with separate connections. Other requests then cannot move the copy back to a
// member that it has just left.
func (m *members) clone() *members {
	own := &members{endpoints: m.endpoints, files: m.files}
	own.current.Store(m.current.Load())
	return own
}

// shareOf divides the patience so that each member gets one attempt.
func (m *members) shareOf(patience time.Duration) time.Duration {
	return patience / time.Duration(len(m.endpoints))
}

// call retries after transient errors. The patience limits the whole call, and the limit applies to each
// attempt.
func (m *members) call(ctx context.Context, r *request, patience, limit time.Duration) (*response, error) {
	end := time.Now().Add(patience)
	for rest := firstPause; ; rest = shorter(2*rest, longestPause) {
		for range m.endpoints {
			got, err := m.attempt(ctx, r, longer(shorter(limit, time.Until(end)), firstPause))
			if !errors.Is(err, ErrUnavailable) {
				return got, err
			}
			// An error from a member is more informative than a connection failure.
			if asError(err).Status != 0 || asError(r.failure).Status == 0 {
				r.failure = err
			}
			if time.Until(end) <= 0 {
				return nil, r.failure
			}
		}
		if err := pause(ctx, shorter(rest, time.Until(end)), nil); err != nil {
			return nil, err
		}
	}
}

// callJSON is like call, but decodes the response as JSON.
func (m *members) callJSON(ctx context.Context, r *request, patience, limit time.Duration, into any) error {
	got, err := m.call(ctx, r, patience, limit)
	if err != nil {
		return err
	}
	return got.decode(into)
}

// attempt sends the request to one member. After ErrUnavailable, the next attempt goes to another.
func (m *members) attempt(ctx context.Context, r *request, limit time.Duration) (*response, error) {
	if err := ctx.Err(); err != nil {
		return nil, err
	}
	if m.files.tokenFile != "" {
		token, err := m.files.token()
		if err != nil {
			return nil, err
		}
		r.header.Set("Authorization", "Bearer "+token)
	}
	at := int(m.current.Load())
	got, err := m.exchange(ctx, at, r, limit)
	switch {
	case err == nil:
		if revision := got.revision(); revision > m.revision.Load() {
			m.revision.Store(revision)
		}
		if got.isRejection() {
			r.rejections++
		}
		err = got.refusal(m.endpoints[at])
	case asError(err).Code == "bad-file":
		return nil, err
	case ctx.Err() != nil:
		// A stalled member would otherwise get every request of a caller with short deadlines. An acquire is
		// the exception: a withdrawal through another member could overtake it.
		if errors.Is(ctx.Err(), context.DeadlineExceeded) && r.interrupt == nil {
			m.advance(at)
		}
		return nil, ctx.Err()
	default:
		m.idle.drop(at)
		err = failure(ErrUnavailable, "unreachable", "%s: %v", m.endpoints[at].text, err)
	}
	// A member without a leader sends no watch events.
	if errors.Is(err, ErrUnavailable) || got.header.Get("Gavel-Leader") == "none" {
		m.advance(at)
	}
	return got, err
}

// advance moves to the next member, unless another request has already done so.
func (m *members) advance(at int) {
	m.current.CompareAndSwap(int32(at), int32((at+1)%len(m.endpoints)))
}

func (m *members) exchange(ctx context.Context, at int, r *request, limit time.Duration) (_ *response, err error) {
	end := time.Now().Add(limit)
	c := m.idle.take(at)
	// The probe takes a millisecond, so a connection in constant use skips it.
	if c != nil && r.method == "DELETE" && time.Since(c.idleSince) > 10*time.Millisecond && !c.seemsOpen() {
		c.close()
		c = nil
	}
	if c == nil {
		if c, err = connect(ctx, m.endpoints[at], m.files, shorter(limit, 2*time.Second)); err != nil {
			return nil, err
		}
	}
	got, isReusable, err := c.exchange(ctx, r, end)
	if isReusable {
		m.idle.keep(at, c)
	} else {
		c.close()
	}
	return got, err
}
