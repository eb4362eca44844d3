package gavel

import (
	"context"
	"time"
)

// An Update has all changes of one revision, or a page of a snapshot.
type Update struct {
	// Reset is set on the first page of a snapshot: discard cached keys, then apply the changes. It is
	// "start", "compacted" or "other-cluster".
	Reset    string
	Revision int64
	Changes  []Change
	// Position can be passed to Watch to resume. It is empty until the last page of a snapshot.
	Position string
}

// A Change describes one key. Its Entry is nil if the key was deleted.
type Change struct {
	Key   string
	Entry *Entry
	// Expired means that the key was deleted because its TTL ended.
	Expired bool
}

// Watch iterates over a snapshot of the keys with a prefix, and then over each change exactly once,
// reconnecting as needed. To resume an earlier watch, pass its Position as since. The text of a Point
// starts it there, without a snapshot. The iteration stops after an error, including the cancellation of ctx.
//
//	for update, err := range client.Watch(ctx, "app/", "") { … }
//
// Before Go 1.23, call the result with a function, which returns false to stop.
func (c *Client) Watch(ctx context.Context, prefix, since string) func(yield func(Update, error) bool) {
	return c.WatchWithOptions(ctx, prefix, since)
}

// A WatchOption configures WatchWithOptions or Observe.
type WatchOption func(*contact)

// OnContact sets a function that is called with false and the cause when no member has responded for 2 s, and
// with true when one responds again. It runs on the goroutine that iterates.
func OnContact(report func(connected bool, err error)) WatchOption {
	return func(c *contact) { c.report = report }
}

// WatchWithOptions is Watch with options.
func (c *Client) WatchWithOptions(ctx context.Context, prefix, since string, options ...WatchOption) func(yield func(Update, error) bool) {
	return func(yield func(Update, error) bool) {
		p := c.newPoller(filter{name: prefix}, c.newContact(prefix, options).record)
		if err := watch(ctx, p, since, yield); err != nil {
			yield(Update{}, err)
		}
	}
}

func watch(ctx context.Context, p *poller, position string, yield func(Update, error) bool) error {
	defer p.close()
	err := p.reach(ctx)
	for reason := "start"; err == nil; {
		var next delivery
		if position != "" {
			next, err = p.next(ctx, position, pollWait)
		} else if next, err = p.snapshot(ctx); err == nil {
			next.updates[0].Reset = reason
		}
		if isHistoryGone(err) {
			position, reason, err = "", asError(err).Code, nil
		} else if err == nil {
			position = next.position
			for _, update := range next.updates {
				if !yield(update, nil) {
					return nil
				}
			}
		}
	}
	return err
}

// outageTime is how long a request must have been retried before contact counts as lost.
const outageTime = 2 * time.Second

// A contact reports the beginning and the end of each outage of a watch.
type contact struct {
	client *Client
	name   string
	report func(connected bool, err error)
	isLost bool
}

func (c *Client) newContact(name string, options []WatchOption) *contact {
	result := &contact{client: c, name: name}
	for _, option := range options {
		option(result)
	}
	return result
}

func (c *contact) record(err error, retriedFor time.Duration) {
	isLost := err != nil
	if isLost == c.isLost || isLost && retriedFor < outageTime {
		return
	}
	if c.isLost = isLost; isLost {
		c.client.log.Printf("gavel: the watch of %q has lost contact with the cluster, and keeps trying: %v", c.name, err)
	}
	if c.report != nil {
		c.report(!isLost, err)
	}
}
