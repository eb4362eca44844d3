package gavel

import (
	"bytes"
	"context"
	"strconv"
	"strings"
	"time"
)

// A Point names a past state: a revision, a time in RFC 3339, an age such as "12h", or a tag such as "v1.2".
type Point string

// AtRevision returns the Point of a revision.
func AtRevision(revision int64) Point { return Point(strconv.FormatInt(revision, 10)) }

// AtTime returns the Point of a time. The cluster compares it with its own clock.
func AtTime(t time.Time) Point { return Point(t.UTC().Format("2006-01-02T15:04:05.000Z")) }

// A Deployment has the values that the keys with a prefix should have.
type Deployment struct {
	Prefix string            // Prefix ends in a slash.
	Values map[string][]byte // The names are relative to Prefix. Their extensions choose the content types.
	Prune  bool              // Prune deletes the other keys with the prefix, except ephemeral ones.
	DryRun bool              // DryRun makes every check, and changes nothing.
	IfAsAt Point             // If set, Apply returns ErrConflict if the prefix has changed since that point.
}

// Applied is the result of Apply.
type Applied struct {
	Revision         int64 // After a dry run, pass AtRevision(Revision) as IfAsAt.
	PreviousRevision int64 `json:"previous_revision"` // A rollback to this revision undoes the deployment.

	Created, Changed, Deleted, Unchanged int // These count keys.
	// Changes maps full keys to "created", "changed" or "deleted". It can be nil if the request was retried.
	Changes map[string]string `json:"-"`
}

// Apply writes the differences between a deployment and its prefix at a single revision, or nothing if there are
// none. It takes up to 10,000 keys and 16 MiB, and accepts the options Guard, Author and Reason.
func (c *Client) Apply(ctx context.Context, d Deployment, options ...WriteOption) (Applied, error) {
	r, err := d.request()
	if err != nil {
		return Applied{}, err
	}
	var done struct {
		Applied
		Changes []struct{ Key, Kind string }
	}
	if err := c.writeTree(ctx, "Apply", r, options, &done); err != nil {
		return Applied{}, err
	}
	if done.Changes != nil {
		done.Applied.Changes = make(map[string]string, len(done.Changes))
	}
	for _, each := range done.Changes {
		done.Applied.Changes[each.Key] = each.Kind
	}
	return done.Applied, nil
}

func (d Deployment) request() (*request, error) {
	if err := checkName(d.Prefix); err != nil {
		return nil, err
	}
	fields := object{"prefix": d.Prefix, "prune": d.Prune}
	if d.IfAsAt != "" {
		fields["if_as_at"] = d.IfAsAt
	}
	keys := make([][]byte, 0, len(d.Values))
	for name, value := range d.Values {
		if err := checkName(name); err != nil {
			return nil, err
		}
		keys = append(keys, withValue(object{"key": name}, value))
	}
	r, head := newRequest("POST", "/v1/apply"), encodeObject(fields)
	if d.DryRun {
		r.target += "?dry_run=true"
	}
	r.body = bytes.Join([][]byte{head[:len(head)-1], []byte(`,"keys":[`), bytes.Join(keys, []byte(",")), []byte("]}")}, nil)
	r.header.Set("Content-Type", "application/json")
	return r, nil
}

// Rollback restores a key, or all keys with a prefix that ends in a slash, to their state at a point. It writes one
// new revision and returns it. It accepts the options Guard, Author and Reason.
func (c *Client) Rollback(ctx context.Context, name string, to Point, options ...WriteOption) (int64, error) {
	if err := checkName(name); err != nil {
		return 0, err
	}
	kind := "key"
	if strings.HasSuffix(name, "/") {
		kind = "prefix"
	}
	r, err := withJSON("POST", "/v1/rollback", object{kind: name, "to_revision": to})
	var done struct{ Revision int64 }
	if err == nil {
		err = c.writeTree(ctx, "Rollback", r, options, &done)
	}
	return done.Revision, err
}

// writeTree sends a write that affects many keys, and decodes its response.
func (c *Client) writeTree(ctx context.Context, call string, r *request, options []WriteOption, into any) error {
	w := newWriteConfig(options)
	if w != (writeConfig{guard: w.guard, author: w.author, reason: w.reason}) {
		return badArgument("%s accepts only the options Guard, Author and Reason", call)
	}
	got, err := c.write(ctx, r, w)
	if err != nil {
		return err
	}
	return got.decode(into)
}
