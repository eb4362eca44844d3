package gavel

import (
	"context"
	"fmt"
	"strings"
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
}

// Watch iterates over a snapshot of the keys with a prefix, and then over each change exactly once,
// reconnecting as needed. To resume an earlier watch, pass its Position as since. The iteration stops
// after an error, including the cancellation of ctx.
//
//	for update, err := range client.Watch(ctx, "app/", "") { … }
//
// Before Go 1.23, call the result with a function, which returns false to stop.
func (c *Client) Watch(ctx context.Context, prefix, since string) func(yield func(Update, error) bool) {
	return func(yield func(Update, error) bool) {
		w := &watcher{client: c, prefix: prefix, position: since, reason: "start", yield: yield}
		if err := w.run(ctx); err != nil {
			yield(Update{}, err)
		}
	}
}

type watcher struct {
	client           *Client
	prefix           string
	position, reason string // The reason explains the next snapshot, which is due when there is no position.
	yield            func(Update, error) bool
	isStopped        bool
}

type pollResponse struct {
	Position string
	Events   []struct {
		Entry
		Event string
	}
}

func (w *watcher) run(ctx context.Context) error {
	// The first poll has a time limit, so that a wrong address does not look like an idle watch.
	_, err := w.poll(ctx, "", 0, usualPatience)
	for err == nil && !w.isStopped {
		if w.position == "" {
			err = w.snapshot(ctx)
		} else {
			err = w.follow(ctx)
		}
		if gone := asError(err); gone.Status == 410 {
			w.position, w.reason, err = "", gone.Code, nil
		}
	}
	return err
}

func (w *watcher) snapshot(ctx context.Context) error {
	now, err := w.poll(ctx, "", 0, forever)
	if err != nil {
		return err
	}
	return w.client.pages(ctx, w.prefix, forever, func(p page) bool {
		if p.NextCursor == "" {
			w.position = now.positionOf(p.Revision)
		}
		update := Update{Reset: w.reason, Revision: p.Revision, Position: w.position}
		w.reason = ""
		for i := range p.Items {
			update.Changes = append(update.Changes, Change{p.Items[i].Key, &p.Items[i]})
		}
		return w.emit(update)
	})
}

func (w *watcher) follow(ctx context.Context) error {
	got, err := w.poll(ctx, "&since="+quote(w.position), longestWait-usualAttempt, forever)
	if err != nil {
		return err
	}
	w.position = got.Position
	var changes []Change
	for i := range got.Events {
		event := &got.Events[i]
		change := Change{Key: event.Key}
		if event.Event == "put" {
			change.Entry = &event.Entry
		}
		changes = append(changes, change)
		if i+1 < len(got.Events) && got.Events[i+1].Revision == event.Revision {
			continue
		}
		if !w.emit(Update{Revision: event.Revision, Changes: changes, Position: got.positionOf(event.Revision)}) {
			break
		}
		changes = nil
	}
	return nil
}

func (w *watcher) emit(update Update) bool {
	w.isStopped = !w.yield(update, nil)
	return !w.isStopped
}

func (w *watcher) poll(ctx context.Context, more string, wait, patience time.Duration) (got pollResponse, err error) {
	r := newRequest("GET", "/v1/watch?prefix="+quote(w.prefix)+"&values=base64&wait="+milliseconds(wait)+more)
	err = w.client.members.callJSON(ctx, r, patience, wait+usualAttempt, &got)
	return got, err
}

func (p pollResponse) positionOf(revision int64) string {
	_, history, _ := strings.Cut(p.Position, ".")
	return fmt.Sprintf("%d.%s", revision, history)
}
