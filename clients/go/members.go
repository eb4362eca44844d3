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
	files     *credentials
	signIn    *signIn // This is nil without a JWT file.
	current   atomic.Int32
	// This is the highest Gavel-Revision received. A race may leave it lower, which is safe.
	revision atomic.Int64
	idle     pool
}

func newMembers(settings Settings, config clientConfig) (*members, error) {
	files, err := credentialsOf(settings, config.jwtFile, config.getenv)
	if err != nil {
		return nil, err
	}
	endpoints, err := endpointsOf(settings.Endpoints, files.tls.ca != "" || files.tls.cert != "", config.getenv)
	if err != nil {
		return nil, err
	}
	for _, each := range endpoints {
		if (files.token.path != "" || files.jwt.path != "") && !each.isPrivate() {
			return nil, badArgument("an access token requires an https://, unix: or loopback endpoint")
		}
	}
	return &members{endpoints: endpoints, files: files}, nil
}

// clone returns the same members with separate connections. Other requests then cannot move the copy back to a
// member that it has just left.
func (m *members) clone() *members {
	own := &members{endpoints: m.endpoints, files: m.files, signIn: m.signIn}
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
				return got, r.explain(err)
			}
			r.failure = moreInformative(r.failure, err)
			if time.Until(end) <= 0 {
				return nil, r.failure
			}
		}
		if err := pause(ctx, shorter(rest, time.Until(end)), nil); err != nil {
			return nil, r.explain(err)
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

// attempt sends the request to one member. After a failure of that member, the next attempt goes to another.
func (m *members) attempt(ctx context.Context, r *request, limit time.Duration) (*response, error) {
	if m.signIn != nil {
		return m.signIn.attempt(ctx, m.send, r, limit)
	}
	return m.send(ctx, r, limit)
}

// longestWait returns the time after which a waiter must renew its request.
func (m *members) longestWait() time.Duration {
	if m.signIn != nil {
		return m.signIn.longestWait()
	}
	return longestWait
}

func (m *members) send(ctx context.Context, r *request, limit time.Duration) (*response, error) {
	if err := ctx.Err(); err != nil {
		return nil, err
	}
	token, err := m.files.token.read()
	if err != nil {
		return nil, err
	}
	if r.identity.token = token; token != "" {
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
		status := asError(err).Status
		if (status == 401 || status == 403) && r.identity.certificate != "" {
			m.idle.close() // Only a new connection can present a renewed certificate.
		}
		if status == 401 || (status == 403 && m.files.token.wasEmpty(token)) {
			return got, m.files.rejection(ctx, r, asError(err))
		}
		if err == nil || status != 0 {
			m.files.hasWorked.Store(true)
		}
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
		err = unreachable(m.endpoints[at], err)
	}
	// A member without a leader sends no watch events.
	if errors.Is(err, ErrUnavailable) || got.lacksLeader() {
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
		if c, err = connect(ctx, m.endpoints[at], &m.files.tls, shorter(limit, longer(usualSilence, r.silence))); err != nil {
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
