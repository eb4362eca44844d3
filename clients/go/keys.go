package gavel

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"time"
	"unicode"
	"unicode/utf8"
)

// timePerMiB is the additional time that a large request gets to be sent and committed.
const timePerMiB = time.Second

// An Entry is a key and its stored bytes.
type Entry struct {
	Key         string `json:"key"`
	Value       []byte `json:"value"`
	ContentType string `json:"content_type"`
	Revision    int64  `json:"revision"`
	Version     int64  `json:"version"`
	// TTL is what the last put has set with ExpireAfter, not the remaining time. It is 0 for other keys.
	TTL time.Duration `json:"-"`
}

func (e Entry) clone() *Entry {
	e.Value = cloneBytes(e.Value)
	return &e
}

func cloneBytes(value []byte) []byte { return append(value[:0:0], value...) }

// A WriteOption modifies a write, such as Put. An option that does not apply to the call is an error.
type WriteOption func(*writeConfig)

type writeConfig struct {
	ifRevision     *int64
	guard          *Lock
	session        *Session
	ttl            string
	contentType    string
	recursive      bool
	author, reason string
	hasNil         bool // Guard or Ephemeral was given nil, and would otherwise have no effect.
}

// IfRevision makes Put or Delete return ErrConflict unless the key is at that revision.
// 0 means that the key must not exist.
func IfRevision(revision int64) WriteOption { return func(w *writeConfig) { w.ifRevision = &revision } }

// Guard makes a write return ErrLost unless the lock is held when the cluster applies it. It covers all locks
// of WithLocks or AcquireAll; below format level 9, the cluster checks only the first.
func Guard(lock *Lock) WriteOption {
	return func(w *writeConfig) { w.guard, w.hasNil = lock, w.hasNil || lock == nil }
}

// Ephemeral ties a key to a session: it is deleted when the session expires or is closed. From format level 9,
// replacing an ordinary key requires IfRevision.
func Ephemeral(s *Session) WriteOption {
	return func(w *writeConfig) { w.session, w.hasNil = s, w.hasNil || s == nil }
}

// ExpireAfter gives a key a TTL, after which it is deleted. A put without it makes the key permanent.
func ExpireAfter(ttl time.Duration) WriteOption {
	return func(w *writeConfig) { w.ttl = milliseconds(ttl) }
}

// ContentType sets the content type of the value. By default, a key keeps its type, and a new key gets
// application/json under a schema and application/octet-stream otherwise.
func ContentType(name string) WriteOption { return func(w *writeConfig) { w.contentType = name } }

// Recursive makes a delete also remove all keys below the key. Delete removes up to 10,000 keys at one revision, and
// from format level 9 any larger number in several revisions.
func Recursive() WriteOption { return func(w *writeConfig) { w.recursive = true } }

// Author records who made a write in the key's history. The cluster does not verify it.
func Author(author string) WriteOption { return func(w *writeConfig) { w.author = author } }

// Reason records why a write was made in the key's history.
func Reason(reason string) WriteOption { return func(w *writeConfig) { w.reason = reason } }

// checkNote validates a text that is sent in a header.
func checkNote(what, text string) error {
	if !utf8.ValidString(text) || strings.IndexFunc(text, unicode.IsControl) >= 0 {
		return badArgument("the %s must be UTF-8 without line breaks or other control characters", what)
	}
	return nil
}

func newWriteConfig(options []WriteOption) writeConfig {
	if len(options) == 0 {
		return writeConfig{} // This avoids the allocation that the options need.
	}
	var w writeConfig
	for _, option := range options {
		option(&w)
	}
	return w
}

// Get reads a key. It returns ErrNotFound if the key does not exist.
func (c *Client) Get(ctx context.Context, key string) (Entry, error) { return c.get(ctx, key, "") }

// GetAt reads a key as it was at a point. It returns ErrNotFound if the key did not exist then.
func (c *Client) GetAt(ctx context.Context, key string, at Point) (Entry, error) {
	return c.get(ctx, key, "?revision="+quote(string(at)))
}

func (c *Client) get(ctx context.Context, key, query string) (Entry, error) {
	got, err := c.members.call(ctx, newBatchable(callLane, "GET", "/v1/config/"+quote(key)+query), usualPatience, usualAttempt)
	if err != nil {
		return Entry{}, err
	}
	return entryOf(key, got)
}

func entryOf(key string, got *response) (Entry, error) {
	revision, badRevision := strconv.ParseInt(strings.Trim(got.header.Get("ETag"), `W/"`), 10, 64)
	version, badVersion := strconv.ParseInt(got.header.Get("Gavel-Version"), 10, 64)
	if badRevision != nil || badVersion != nil {
		return Entry{}, failure(nil, "bad-answer", "the response for %s has no revision or version", key)
	}
	ttl, err := parseKeyTTL(got.header.Get("Gavel-Ttl"))
	if err != nil {
		return Entry{}, failure(nil, "bad-answer", "the response for %s has an invalid TTL", key)
	}
	return Entry{key, got.body, got.header.Get("Content-Type"), revision, version, ttl}, nil
}

func parseKeyTTL(text string) (time.Duration, error) { return time.ParseDuration(either(text, "0")) }

// Put stores a value and returns the revision. Like every write, it is applied at most once despite retries.
// If the Guard is an election and the key is its name, the key stays tied to the leader's session.
func (c *Client) Put(ctx context.Context, key string, value []byte, options ...WriteOption) (int64, error) {
	w := newWriteConfig(options)
	if w.recursive {
		return 0, badArgument("Put does not accept Recursive")
	}
	if w.session == nil && w.guard != nil && w.guard.isElection && w.guard.names[0] == key {
		if w.session = w.guard.session; w.ifRevision == nil {
			if err := w.guard.Check(); err != nil {
				return 0, err
			}
			// The guard keeps a former leader from replacing its successor's key.
			return c.putEphemeral(ctx, key, value, w, func(keyState) bool { return true })
		}
	}
	return c.put(ctx, key, value, w)
}

func (c *Client) put(ctx context.Context, key string, value []byte, w writeConfig) (int64, error) {
	if err := checkNote("content type", w.contentType); err != nil {
		return 0, err
	}
	r := newBatchable(callLane, "PUT", "/v1/config/"+quote(key))
	switch {
	case w.session != nil && w.ttl != "":
		return 0, badArgument("an ephemeral key cannot have ExpireAfter")
	case w.session != nil:
		r.target += "?session=" + w.session.id
	case w.ttl != "":
		r.target += "?ttl=" + w.ttl
	}
	r.body = cloneBytes(value) // The transport may still read it after a cancelled call has returned.
	if w.contentType != "" {
		r.header.Set("Content-Type", w.contentType)
	}
	got, err := c.write(ctx, r, w)
	if err != nil {
		return 0, err
	}
	return decodeRevision(got.body)
}

// Delete removes a key and reports whether it existed.
func (c *Client) Delete(ctx context.Context, key string, options ...WriteOption) (bool, error) {
	w, r := newWriteConfig(options), newBatchable(callLane, "DELETE", "/v1/config/"+quote(key))
	if w.session != nil || w.ttl != "" || w.contentType != "" {
		return false, badArgument("Delete does not accept Ephemeral, ExpireAfter or ContentType")
	}
	if w.recursive {
		r.target += "?recursive=true"
		r.lane = noLane // A large tree takes seconds.
	}
	_, err := c.write(ctx, r, w)
	if errors.Is(err, ErrNotFound) {
		return false, nil
	}
	return err == nil, err
}

func (c *Client) write(ctx context.Context, r *request, w writeConfig) (*response, error) {
	if w.hasNil {
		return nil, badArgument("Guard and Ephemeral require a non-nil argument")
	}
	for _, note := range [...]struct{ what, header, text string }{
		{"author", "Gavel-Author", either(w.author, c.defaults.author)}, {"reason", "Gavel-Reason", w.reason},
	} {
		if err := checkNote(note.what, note.text); err != nil {
			return nil, err
		}
		if note.text != "" {
			r.header.Set(note.header, note.text)
		}
	}
	if w.ifRevision != nil && *w.ifRevision == 0 {
		r.header.Set("If-None-Match", "*")
	} else if w.ifRevision != nil {
		r.header.Set("If-Match", fmt.Sprintf(`"%d"`, *w.ifRevision))
	}
	if w.guard != nil {
		if err := w.guard.Check(); err != nil {
			return nil, err
		}
		r.header.Set("Gavel-Lock", w.guard.Guard())
		if count := len(w.guard.names); count > 1 {
			r.header.Set("If-Locks-Held", strconv.Itoa(count))
		}
	}
	extra := time.Duration(len(r.body)>>20) * timePerMiB
	got, err := c.sequencer.write(ctx, r, usualPatience+extra, usualAttempt+extra, nil)
	if w.guard != nil && errors.Is(err, ErrLost) {
		w.guard.markRevoked(strings.Join(w.guard.names, " or ")) // Check must fail once the caller knows of the loss.
	}
	return got, err
}
