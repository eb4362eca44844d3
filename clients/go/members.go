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
	longestWait   = 25 * time.Second // Proxies cut a silent request after 30 to 60 s.
	firstPause    = 50 * time.Millisecond
	longestPause  = time.Second
)

// members is the cluster as one server: any member answers anything, so the next is asked when one does not.
type members struct {
	endpoints []endpoint
	files     credentials
	present   atomic.Int32
	revision  atomic.Int64 // The highest Gavel-Revision received. A race may leave it lower, which is safe.
	idle      pool
}

func newMembers(settings Settings) (*members, error) {
	files := credentialsOf(settings)
	endpoints, err := endpointsOf(settings.Endpoints, files.ca != "" || files.cert != "")
	if err != nil {
		return nil, err
	}
	for _, each := range endpoints {
		if files.tokenFile != "" && !each.isPrivate() {
			return nil, misuse("an access token requires an https://, unix: or loopback endpoint")
		}
	}
	return &members{endpoints: endpoints, files: files}, nil
}

// apart gives the same members, with connections of their own. No other request moves them on to a
// member that they have just left.
func (m *members) apart() *members {
	own := &members{endpoints: m.endpoints, files: m.files}
	own.present.Store(m.present.Load())
	return own
}

// shareOf gives the part of the patience that leaves each member an attempt.
func (m *members) shareOf(patience time.Duration) time.Duration {
	return patience / time.Duration(len(m.endpoints))
}

// call repeats what may pass, until the patience is used up. The limit is that of one attempt.
func (m *members) call(ctx context.Context, r *request, patience, limit time.Duration) (*answer, error) {
	end := time.Now().Add(patience)
	for rest := firstPause; ; rest = shorter(2*rest, longestPause) {
		for range m.endpoints {
			got, err := m.attempt(ctx, r, longer(shorter(limit, time.Until(end)), firstPause))
			if !errors.Is(err, ErrUnavailable) {
				return got, err
			}
			// A member's word says more than a closed port.
			if partsOf(err).Status != 0 || partsOf(r.failure).Status == 0 {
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

// ask is call for an answer in JSON.
func (m *members) ask(ctx context.Context, r *request, patience, limit time.Duration, into any) error {
	got, err := m.call(ctx, r, patience, limit)
	if err != nil {
		return err
	}
	return got.decode(into)
}

// attempt asks one member. The next attempt goes to another if this one gives ErrUnavailable.
func (m *members) attempt(ctx context.Context, r *request, limit time.Duration) (*answer, error) {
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
	at := int(m.present.Load())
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
	case partsOf(err).Code == "bad-file":
		return nil, err
	case ctx.Err() != nil:
		// A frozen member would else get every request of a caller whose deadlines are short.
		// An acquire is taken back at its own member, because through another that could come first.
		if errors.Is(ctx.Err(), context.DeadlineExceeded) && r.interrupt == nil {
			m.pass(at)
		}
		return nil, ctx.Err()
	default:
		m.idle.drop(at)
		err = failure(ErrUnavailable, "unreachable", "%s: %v", m.endpoints[at].text, err)
	}
	// One that is cut off tells a watch of nothing.
	if errors.Is(err, ErrUnavailable) || got.header.Get("Gavel-Leader") == "none" {
		m.pass(at)
	}
	return got, err
}

// pass goes on to the next member, unless another request has left this one already.
func (m *members) pass(at int) { m.present.CompareAndSwap(int32(at), int32((at+1)%len(m.endpoints))) }

func (m *members) exchange(ctx context.Context, at int, r *request, limit time.Duration) (_ *answer, err error) {
	end := time.Now().Add(limit)
	c := m.idle.take(at)
	// The look costs a millisecond, which a connection in constant use is spared.
	if c != nil && r.method == "DELETE" && time.Since(c.idleSince) > 10*time.Millisecond && !c.seemsOpen() {
		c.close()
		c = nil
	}
	if c == nil {
		if c, err = connect(ctx, m.endpoints[at], m.files, shorter(limit, 2*time.Second)); err != nil {
			return nil, err
		}
	}
	got, isFit, err := c.exchange(ctx, r, end)
	if isFit {
		m.idle.keep(at, c)
	} else {
		c.close()
	}
	return got, err
}
