package gavel

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"time"
)

const (
	pollWait = 1500 * time.Millisecond
	// A member that sends nothing for this long, beyond the wait of a poll, is left for the next one.
	usualSilence   = 2 * time.Second
	longestSilence = 16 * time.Second
)

// A feed reads the snapshots and changes for one watch, observer or cache, and retries through outages. It is
// used by one goroutine.
type feed struct {
	client  *Client
	members *members
	filter  string // This is the query parameter that selects the keys.
	// isForCache makes partial responses an error, and reports rejected credentials at once.
	isForCache bool
	// onAttempt gets nil after a success. After a transient failure it gets the best error so far, and how long
	// the request has been retried.
	onAttempt func(err error, retriedFor time.Duration)

	silence time.Duration
}

// A batch is the result of one poll.
type batch struct {
	updates  []Update
	position string
	sent     stamp
	// isCurrent means that the position covers every write that was completed before the poll was sent.
	isCurrent bool
}

func (c *Client) newFeed(parameter, name string, onAttempt func(error, time.Duration)) *feed {
	return &feed{client: c, members: c.members.clone(), filter: parameter + "=" + quote(name), onAttempt: onAttempt,
		silence: usualSilence}
}

// reach has a time limit, so that a wrong address does not look like an idle watch. It needs no quorum.
func (f *feed) reach(ctx context.Context) error {
	return f.retry(ctx, usualPatience, func() error {
		_, err := f.attempt(ctx, "/v1/watch?"+f.filter+"&wait=0ms", 0)
		return err
	})
}

// poll returns the changes after a position. Without a position, it returns only the current one.
func (f *feed) poll(ctx context.Context, since string, wait time.Duration) (result batch, err error) {
	err = f.retry(ctx, forever, func() (err error) {
		result, err = f.pollOnce(ctx, since, wait)
		wait = 0 // After a failure, an immediate response shows that contact is restored.
		return err
	})
	return result, err
}

func (f *feed) pollOnce(ctx context.Context, since string, wait time.Duration) (batch, error) {
	target := "/v1/watch?" + f.filter + "&values=base64&wait=" + milliseconds(wait)
	if since != "" {
		target += "&since=" + quote(since)
	}
	sent := f.client.now()
	got, err := f.attempt(ctx, target+"&consistency=linearizable", wait)
	var polled pollResponse
	if err == nil {
		err = got.decode(&polled)
	}
	if err != nil {
		return batch{}, err
	}
	return batch{polled.updates(), polled.Position, sent, !polled.More}, nil
}

// snapshot returns all pages of a prefix as updates. It fetches them at once, because the cluster keeps their
// revision only for a limited time.
func (f *feed) snapshot(ctx context.Context, prefix string) (batch, error) {
	for rest := firstPause; ; rest = shorter(2*rest, longestPause) {
		result, err := f.poll(ctx, "", 0)
		if err != nil {
			return batch{}, err
		}
		result.updates = nil
		fetch := func(target string) (*response, error) { return f.get(ctx, target) }
		err = forEachPage(prefix, fetch, func(p page) bool {
			update := Update{Revision: p.Revision}
			for i := range p.Items {
				update.Changes = append(update.Changes, Change{p.Items[i].Key, &p.Items[i]})
			}
			if p.NextCursor == "" {
				result.position = positionAt(p.Revision, result.position)
				update.Position = result.position
			}
			result.updates = append(result.updates, update)
			return true
		})
		if !isHistoryGone(err) {
			return result, err
		}
		if err := pause(ctx, rest, nil); err != nil {
			return batch{}, err
		}
	}
}

// get returns the response even if it is a member's error.
func (f *feed) get(ctx context.Context, target string) (got *response, err error) {
	err = f.retry(ctx, forever, func() (err error) {
		got, err = f.attempt(ctx, target, 0)
		return err
	})
	return got, err
}

func (f *feed) attempt(ctx context.Context, target string, wait time.Duration) (*response, error) {
	r := newRequest("GET", target)
	r.silence, r.failsFast = f.silence, f.isForCache
	began := time.Now()
	got, err := f.members.attempt(ctx, r, wait+f.silence)
	if err != nil {
		return got, err
	}
	// A limit that was raised for a slow link shrinks again when responses are fast.
	if delay := time.Since(began) - wait; delay >= 0 {
		f.silence = longer(usualSilence, shorter(f.silence, 2*delay))
	}
	if f.isForCache && got.header.Get("Gavel-Partial") != "" {
		return nil, failure(nil, "partial-rights", "the caller may read only a part of the cached prefix")
	}
	return got, nil
}

func (f *feed) retry(ctx context.Context, patience time.Duration, attempt func() error) error {
	var best error
	began := time.Now()
	for rest := firstPause; ; rest = shorter(2*rest, longestPause) {
		wereAllSilent := true
		for range f.members.all() {
			err := attempt()
			if !errors.Is(err, ErrUnavailable) {
				if err == nil {
					f.onAttempt(nil, 0)
				}
				return err
			}
			best, wereAllSilent = moreInformative(best, err), wereAllSilent && asError(err).isSilence()
			f.onAttempt(best, time.Since(began))
			if time.Since(began) >= patience {
				return best
			}
		}
		if wereAllSilent {
			f.silence = shorter(2*f.silence, longestSilence)
		}
		if err := pause(ctx, rest, nil); err != nil {
			return err
		}
	}
}

type pollResponse struct {
	Position string
	More     bool
	Events   []struct {
		Entry
		Event string
	}
}

// updates groups the events by revision.
func (p pollResponse) updates() (updates []Update) {
	for i := range p.Events {
		event := &p.Events[i]
		if i == 0 || p.Events[i-1].Revision != event.Revision {
			updates = append(updates, Update{Revision: event.Revision, Position: positionAt(event.Revision, p.Position)})
		}
		change := Change{Key: event.Key}
		if event.Event == "put" {
			change.Entry = &event.Entry
		}
		last := &updates[len(updates)-1]
		last.Changes = append(last.Changes, change)
	}
	return updates
}

// positionAt returns the position of a revision in the same cluster history as another position.
func positionAt(revision int64, other string) string {
	_, history, _ := strings.Cut(other, ".")
	return fmt.Sprintf("%d.%s", revision, history)
}

func revisionOf(position string) int64 {
	digits, _, _ := strings.Cut(position, ".")
	revision, _ := strconv.ParseInt(digits, 10, 64)
	return revision
}

func isHistoryGone(err error) bool { return asError(err).Status == 410 }
