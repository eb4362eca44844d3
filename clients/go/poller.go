package gavel

import (
	"context"
	"errors"
	"strconv"
	"strings"
	"sync/atomic"
	"time"
)

const (
	pollWait = 1500 * time.Millisecond
	// A member that sends nothing for this long, beyond the wait of a poll, is left for the next one.
	usualSilence   = 2 * time.Second
	longestSilence = 16 * time.Second
)

// A poller reads the snapshots and changes for one watch, observer or cache, and retries through outages. Its own
// requests report its own errors. While they find none, it gets its changes from the client's feed instead. It is used
// by one goroutine.
type poller struct {
	client  *Client
	members *members
	filter  filter
	// isForCache makes partial responses an error, and reports rejected credentials at once.
	isForCache bool
	// onAttempt gets nil after a success. After a transient failure it gets the best error so far, and how long
	// the request has been retried.
	onAttempt func(err error, retriedFor time.Duration)

	silence time.Duration
	// mayWait is set once a poll has not led to the feed. Until then, a wait would only delay the subscription.
	mayWait      bool
	subscription atomic.Pointer[subscription] // This is nil while it polls. A cache reads it on any goroutine.
}

// A delivery is the result of one poll, or of one wait for the feed.
type delivery struct {
	updates  []Update
	position string
	sent     stamp
	// isCurrent means that the position covers every write that was completed before the time sent.
	isCurrent bool
	isPartial bool
}

func (c *Client) newPoller(selected filter, onAttempt func(error, time.Duration)) *poller {
	return &poller{client: c, members: c.members.clone(), filter: selected, onAttempt: onAttempt, silence: usualSilence}
}

// next returns the changes after the position of the previous delivery, which the caller must have applied. The
// delivery may have none.
func (p *poller) next(ctx context.Context, position string, wait time.Duration) (delivery, error) {
	if s := p.subscription.Load(); s != nil {
		if news, err := s.take(ctx); err != errUnsubscribed {
			return p.deliver(news, position), err
		}
		p.subscription.Store(nil)
		p.members, p.mayWait = s.fallback.clone(), false
	}
	if !p.mayWait {
		wait = 0
	}
	polled, err := p.poll(ctx, position, wait)
	if p.mayWait = err == nil; polled.isCurrent && !polled.isPartial {
		p.subscription.Store(p.client.feed.subscribe(p, polled))
	}
	return polled, err
}

func (p *poller) deliver(n news, since string) delivery {
	if n.outage != nil {
		p.onAttempt(n.outage, outageTime)
	}
	if n.hasContact {
		p.onAttempt(nil, 0)
	}
	return delivery{updates: p.updatesOf(n.events, since), position: positionAt(n.revision, since),
		sent: n.confirmed, isCurrent: true}
}

// close leaves the feed. A later call of next polls again.
func (p *poller) close() {
	if s := p.subscription.Load(); s != nil {
		s.cancel()
	}
}

// reach has a time limit, so that a wrong address does not look like an idle watch. It needs no quorum.
func (p *poller) reach(ctx context.Context) error {
	return p.retry(ctx, usualPatience, func() error {
		_, err := p.attempt(ctx, "/v1/watch?"+p.filter.query()+"&wait=0ms", 0)
		return err
	})
}

// poll returns the changes after a position. Without a position, it returns only the current one.
func (p *poller) poll(ctx context.Context, since string, wait time.Duration) (result delivery, err error) {
	err = p.retry(ctx, forever, func() (err error) {
		result, err = p.pollOnce(ctx, since, wait)
		wait = 0 // After a failure, an immediate response shows that contact is restored.
		return err
	})
	return result, err
}

func (p *poller) pollOnce(ctx context.Context, since string, wait time.Duration) (delivery, error) {
	target := "/v1/watch?" + p.filter.query() + "&values=base64&wait=" + milliseconds(wait)
	if since != "" {
		target += "&since=" + quote(since)
	}
	sent := p.client.now()
	got, err := p.attempt(ctx, target+"&consistency=linearizable", wait)
	var polled pollResponse
	if err == nil {
		polled, err = decodePoll(got.body)
		got.recycle()
	}
	if err != nil {
		return delivery{}, err
	}
	return delivery{p.updatesOf(polled.events, polled.position), polled.position, sent, !polled.hasMore, got.isPartial()}, nil
}

// snapshot returns all pages of the prefix as updates. It fetches them at once, because the cluster keeps their
// revision only for a limited time.
func (p *poller) snapshot(ctx context.Context) (delivery, error) {
	for rest := firstPause; ; rest = shorter(2*rest, longestPause) {
		result, err := p.poll(ctx, "", 0)
		if err != nil {
			return delivery{}, err
		}
		result.updates = nil
		prefetch := func(ctx context.Context, target string) (*response, error) { return p.attempt(ctx, target, 0) }
		err = lister{p.get, prefetch}.forEachPage(ctx, p.filter.name, "", func(listed page) bool {
			update := Update{Revision: listed.revision}
			if len(listed.entries) > 0 {
				update.Changes = make([]Change, len(listed.entries))
			}
			for i, entry := range listed.entries {
				update.Changes[i] = Change{Key: entry.Key, Entry: entry}
			}
			if listed.nextCursor == "" {
				result.position = positionAt(listed.revision, result.position)
				update.Position = result.position
			}
			result.updates = append(result.updates, update)
			return true
		})
		if !isHistoryGone(err) {
			return result, err
		}
		if err := pause(ctx, rest, nil); err != nil {
			return delivery{}, err
		}
	}
}

// get returns the response even if it is a member's error.
func (p *poller) get(ctx context.Context, target string) (got *response, err error) {
	err = p.retry(ctx, forever, func() (err error) {
		got, err = p.attempt(ctx, target, 0)
		return err
	})
	return got, err
}

func (p *poller) attempt(ctx context.Context, target string, wait time.Duration) (*response, error) {
	r := newBulkRequest(target)
	r.silence, r.failsFast = p.silence, p.isForCache
	began := time.Now()
	got, err := p.members.attempt(ctx, r, wait+p.silence)
	if err != nil {
		return got, err
	}
	// A limit that was raised for a slow link shrinks again when responses are fast.
	if delay := time.Since(began) - wait; delay >= 0 {
		p.silence = longer(usualSilence, shorter(p.silence, 2*delay))
	}
	if p.isForCache && got.isPartial() {
		return nil, failure(nil, "partial-rights", "the caller may read only a part of the cached prefix")
	}
	return got, nil
}

func (p *poller) retry(ctx context.Context, patience time.Duration, attempt func() error) error {
	var best error
	began := time.Now()
	for rest := firstPause; ; rest = shorter(2*rest, longestPause) {
		wereAllSilent := true
		for range p.members.all() {
			err := attempt()
			if !errors.Is(err, ErrUnavailable) {
				if err == nil {
					p.onAttempt(nil, 0)
				}
				return err
			}
			best, wereAllSilent = moreInformative(best, err), wereAllSilent && asError(err).isSilence()
			p.onAttempt(best, time.Since(began))
			if time.Since(began) >= patience {
				return best
			}
		}
		if wereAllSilent {
			p.silence = shorter(2*p.silence, longestSilence)
		}
		if err := pause(ctx, rest, nil); err != nil {
			return err
		}
	}
}

// updatesOf groups the events by revision. A cache never modifies an entry or hands it out, so it needs no copy.
func (p *poller) updatesOf(events []event, position string) (updates []Update) {
	for i, each := range events {
		if i == 0 || events[i-1].Revision != each.Revision {
			updates = append(updates, Update{Revision: each.Revision, Position: positionAt(each.Revision, position)})
		}
		change := Change{Key: each.Key, Expired: each.isExpiry}
		if each.isPut {
			if change.Entry = each.Entry; each.isShared && !p.isForCache {
				change.Entry = each.clone()
			}
		}
		last := &updates[len(updates)-1]
		last.Changes = append(last.Changes, change)
	}
	return updates
}

// positionAt returns the position of a revision in the same cluster history as another position.
func positionAt(revision int64, other string) string {
	return strconv.FormatInt(revision, 10) + "." + historyOf(other)
}

func historyOf(position string) string {
	_, history, _ := strings.Cut(position, ".")
	return history
}

func revisionOf(position string) int64 {
	digits, _, _ := strings.Cut(position, ".")
	revision, _ := strconv.ParseInt(digits, 10, 64)
	return revision
}

func isHistoryGone(err error) bool { return asError(err).Status == 410 }
