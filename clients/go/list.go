package gavel

import (
	"context"
	"strings"
)

// Entries iterates over the keys with a prefix, at a single revision. The iteration stops after an error.
func (c *Client) Entries(ctx context.Context, prefix string) func(yield func(Entry, error) bool) {
	return c.entries(ctx, prefix, "")
}

// EntriesAt is like Entries, but reads the keys as they were at a point.
func (c *Client) EntriesAt(ctx context.Context, prefix string, at Point) func(yield func(Entry, error) bool) {
	return c.entries(ctx, prefix, "&revision="+quote(string(at)))
}

func (c *Client) entries(ctx context.Context, prefix, point string) func(yield func(Entry, error) bool) {
	return func(yield func(Entry, error) bool) {
		err := lister{
			fetch: func(ctx context.Context, target string) (*response, error) {
				return c.members.call(ctx, newBulkRequest(target), usualPatience, usualAttempt)
			},
			prefetch: func(ctx context.Context, target string) (*response, error) {
				return c.members.attempt(ctx, newBulkRequest(target), usualAttempt)
			},
		}.forEachPage(ctx, prefix, point, func(p page) bool {
			for _, entry := range p.entries {
				if !yield(*entry, nil) {
					return false
				}
			}
			return true
		})
		if err != nil {
			yield(Entry{}, err)
		}
	}
}

// A lister requests each page while the previous one is decoded and used.
type lister struct {
	// prefetch makes one attempt, on another goroutine. If that fails, fetch retries on the caller's, which reports
	// the error.
	fetch, prefetch func(ctx context.Context, target string) (*response, error)
}

// forEachPage adds the query point only to the first request. Later ones have the revision in their cursor, and an age
// or a tag could mean another one by then.
func (l lister) forEachPage(ctx context.Context, prefix, point string, take func(page) bool) error {
	first := "/v1/config?prefix=" + quote(prefix) + "&values=base64&limit=1000"
	got, err := l.fetch(ctx, first+point)
	for err == nil {
		linked := linkedCursor(got)
		var p page
		var wantsMore bool
		current := got
		use := func() bool {
			p, err = decodePage(current.body)
			current.recycle()
			wantsMore = err == nil && take(p) && p.nextCursor != ""
			return wantsMore
		}
		if linked == "" {
			use()
		} else {
			got = l.prefetchDuring(ctx, first+"&cursor="+linked, use)
		}
		if !wantsMore {
			break
		}
		if cursor := quote(p.nextCursor); got == nil || cursor != linked {
			got, err = l.fetch(ctx, first+"&cursor="+cursor)
		} else {
			err = ctx.Err()
		}
	}
	return err
}

// prefetchDuring returns nil if the request fails. It cancels the request if the work returns false.
func (l lister) prefetchDuring(ctx context.Context, target string, work func() bool) *response {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	fetched := make(chan *response, 1)
	go func() {
		got, err := l.prefetch(ctx, target)
		if err != nil {
			got = nil
		}
		fetched <- got
	}()
	if !work() {
		cancel()
	}
	return <-fetched
}

// linkedCursor returns the escaped cursor of the next page, or "" if the response has no link to one.
func linkedCursor(got *response) string {
	_, rest, _ := strings.Cut(got.header.Get("Link"), "&cursor=")
	cursor, _, _ := strings.Cut(rest, ">")
	return cursor
}
