package gavel

import (
	"context"
	"crypto/rand"
	"encoding/base64"
	"errors"
	"strconv"
	"sync"
	"time"
)

// undoAttempt limits one attempt to learn the outcome of an abandoned write. There is time for two.
const undoAttempt = 1500 * time.Millisecond

// A clientID numbers a sequence of writes. The zero value gets its name when it is first used.
type clientID struct {
	name     string
	sequence uint64
}

// nextKey returns the idempotency key for a new write.
func (id *clientID) nextKey(revision int64) (string, error) {
	// The bytes come from the kernel each time, so clones of a process get different ones.
	var random [32]byte
	if _, err := rand.Read(random[:]); err != nil {
		return "", &Error{Code: "no-randomness", Detail: err.Error(), cause: err}
	}
	encode := base64.RawURLEncoding.EncodeToString
	if id.name == "" {
		id.name = encode(random[:16])
	}
	id.sequence++
	key := append(append(make([]byte, 0, 128), "gavel-seq."...), id.name...)
	key = strconv.AppendUint(append(key, '.'), id.sequence, 10)
	key = strconv.AppendInt(append(key, '.'), revision, 10)
	return string(append(append(key, '.'), encode(random[16:])...)), nil
}

// replace discards an id that a clone of this process may be using.
func (id *clientID) replace() { *id = clientID{} }

// A sequencer sends each write under a client id that has no other write in flight.
type sequencer struct {
	client *Client
	mutex  sync.Mutex
	idle   []*clientID
}

// write is like members.call, but the cluster executes the request at most once. If the call fails after an
// attempt that may have been executed, and undo is not nil, the request is retried and undo gets its response.
func (s *sequencer) write(ctx context.Context, r *request, patience, limit time.Duration, undo func(*response)) (*response, error) {
	id := s.borrow()
	defer s.giveBack(id)
	got, err := s.send(ctx, id, r, time.Now().Add(patience), limit)
	isFinal := err == nil || (asError(err).Status != 0 && !errors.Is(err, ErrUnavailable))
	if undo != nil && r.timesSent > r.rejections && !isFinal {
		if late, err := s.client.members.call(context.Background(), r, 2*undoAttempt, undoAttempt); err == nil {
			undo(late)
		}
	}
	return got, err
}

func (s *sequencer) send(ctx context.Context, id *clientID, r *request, end time.Time, limit time.Duration) (*response, error) {
	members := s.client.members
	for revision := members.revision.Load(); ; {
		key, err := id.nextKey(revision)
		if err != nil {
			return nil, err
		}
		r.header.Set("Idempotency-Key", key)
		began := s.client.now()
		got, err := members.call(ctx, r, time.Until(end), limit)
		rejection := *asError(err)
		if rejection.Code != "idempotency-key-expired" && rejection.Code != "idempotency-key-reused" {
			return got, err
		}
		rejection.kind = ErrUnavailable
		revision = got.revision()
		members.revision.Store(revision)
		var problem struct {
			RetainedMs int64 `json:"retained_ms"`
		}
		_ = got.decode(&problem) // Without the field the outcome is unknown.
		var isUnknown bool
		isReused := rejection.Code == "idempotency-key-reused"
		if isReused {
			// The key was used by a clone, or by an unanswered attempt that a proxy rewrote.
			isUnknown = r.timesSent > r.rejections
		} else {
			// The cluster remembers all writes of the last retained_ms, so a younger one did not run.
			isUnknown = (2 * s.client.since(began)).Milliseconds() >= problem.RetainedMs
		}
		if isReused || isUnknown {
			id.replace()
		}
		if isUnknown {
			rejection.Code = "outcome-unknown"
			rejection.Detail = "the write may have been applied, but the cluster no longer has its result"
			return nil, &rejection
		}
		r.rejections = r.timesSent
		if time.Until(end) <= 0 {
			return nil, &rejection
		}
	}
}

func (s *sequencer) borrow() *clientID {
	s.mutex.Lock()
	defer s.mutex.Unlock()
	if last := len(s.idle) - 1; last >= 0 {
		id := s.idle[last]
		s.idle = s.idle[:last]
		return id
	}
	return &clientID{}
}

func (s *sequencer) giveBack(id *clientID) {
	s.mutex.Lock()
	defer s.mutex.Unlock()
	s.idle = append(s.idle, id)
}
