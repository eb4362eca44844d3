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
	*cluster
	current atomic.Pointer[visit] // This is nil before the first request.
	// This is the highest Gavel-Revision received. A race may leave it lower, which is safe.
	revision atomic.Int64
}

// A visit lasts from the choice of a link to its first failure, so concurrent requests that fail leave it only once.
type visit struct{ *link }

// clone returns the same members with their own choice of a link. Other requests then cannot move the copy back to
// a member that it has just left.
func (m *members) clone() *members {
	own := &members{cluster: m.cluster}
	own.current.Store(m.current.Load())
	return own
}

func (m *members) visit() *visit {
	if m.current.Load() == nil {
		m.current.CompareAndSwap(nil, &visit{m.next(nil, true)})
	}
	return m.current.Load()
}

// call retries after transient errors. The patience limits the whole call, and the limit applies to each
// attempt.
func (m *members) call(ctx context.Context, r *request, patience, limit time.Duration) (*response, error) {
	end := time.Now().Add(patience)
	for rest := firstPause; ; rest = shorter(2*rest, longestPause) {
		for range m.all() {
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
		r.token = token
	}
	at := m.visit()
	got, err := m.exchange(ctx, at.link, r, limit)
	switch {
	case err == nil:
		err = m.refusal(ctx, at.link, r, got)
	case asError(err).Code == "bad-file":
		return nil, err
	case ctx.Err() != nil:
		// A stalled member would otherwise get every request of a caller with short deadlines. An acquire is
		// the exception: a withdrawal through another member could overtake it.
		if errors.Is(ctx.Err(), context.DeadlineExceeded) && r.interrupt == nil {
			m.leave(at, r)
		}
		return nil, ctx.Err()
	case asError(err).Code == "":
		err = unreachable(at.endpoint, err)
	}
	switch refusal := asError(err); {
	case r.isQueued && refusal.isSilence() && r.connection.Load() != nil:
		// Silence is normal in a queue. If the member has stalled, the session's keep-alives have found another.
		m.move(at, m.working.Load())
	case refusal.Status == 429:
		m.move(at, m.next(at.link, at.isAdvertised))
	case errors.Is(err, ErrUnavailable) || err == nil && got.lacksLeader():
		// A member without a leader sends no watch events. Errors do not count, because a 401 always reports no leader.
		m.leave(at, r)
		if at.isUnverified() {
			refusal.rank = rankSilence // The failure of a configured endpoint tells the user more.
		}
	default:
		m.working.Store(at.link)
	}
	return got, err
}

// refusal returns the error that a response stands for, if any.
func (m *members) refusal(ctx context.Context, from *link, r *request, got *response) error {
	if revision := got.revision(); revision > m.revision.Load() {
		m.revision.Store(revision)
	}
	err := got.refusal(from.endpoint)
	refusal := asError(err)
	isDenied := refusal.Status == 401 || refusal.Status == 403
	if isDenied && r.identity.certificate != "" {
		m.closeIdle() // Only a new connection can present a renewed certificate.
	}
	switch {
	case from.isAdvertised && (refusal.Status == 421 || isDenied && !m.files.hasToken() && r.identity.certificate == ""):
		// The client's identity may come from the socket or the proxy that is its configured endpoint.
		return failure(ErrUnavailable, refusal.Code, "at the advertised address %s: %s", from.text, refusal.Detail)
	case refusal.Status == 401 || refusal.Status == 403 && m.files.token.wasEmpty(r.identity.token):
		return m.files.rejection(ctx, r, refusal)
	case err == nil || refusal.Status != 0:
		m.files.hasWorked.Store(true)
	}
	return err
}

// move ends a visit, unless another request has already done so.
func (m *members) move(from *visit, to *link) { m.current.CompareAndSwap(from, &visit{to}) }

// leave moves away from the member at which a request has failed. One endpoint may stand for several members, so
// only a new connection can reach another one.
func (m *members) leave(from *visit, r *request) {
	if m.current.Load() != from {
		return
	}
	if c := r.connection.Load(); c != nil {
		from.dialer.recordFailure(c.address)
	}
	from.transport.CloseIdleConnections()
	// A client behind a proxy may reach no advertised address, and must not spend its lease on trying them all.
	m.move(from, m.next(from.link, !from.isUnverified()))
}
