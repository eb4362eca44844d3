package gavel

import (
	"context"
	"crypto/rand"
	"encoding/base64"
	"fmt"
	"sync"
	"time"
)

// undoAttempt is the limit of one attempt to learn the outcome of an abandoned write. There is time for two.
const undoAttempt = 1500 * time.Millisecond

type clientID struct {
	name     string
	sequence uint64
}

// A sequencer sends each write under a client id that has no other write open.
type sequencer struct {
	client *Client
	mutex  sync.Mutex
	idle   []*clientID
}

// write is members.call, but the cluster executes the request at most once. If the call ends with an unknown
// outcome and undo is not nil, the request is repeated and undo gets its response.
func (s *sequencer) write(ctx context.Context, r *request, patience, limit time.Duration, undo func(*answer)) (*answer, error) {
	id, err := s.borrow()
	if err != nil {
		return nil, err
	}
	defer s.giveBack(id)
	got, err := s.send(ctx, id, r, time.Now().Add(patience), limit)
	status := partsOf(err).Status
	if err != nil && undo != nil && r.timesSent > 0 && (status == 0 || status == 504) {
		if late, err := s.client.members.call(context.Background(), r, 2*undoAttempt, undoAttempt); err == nil {
			undo(late)
		}
	}
	return got, err
}

func (s *sequencer) send(ctx context.Context, id *clientID, r *request, end time.Time, limit time.Duration) (*answer, error) {
	members := s.client.members
	for revision := members.revision.Load(); ; {
		id.sequence++
		r.header.Set("Idempotency-Key", fmt.Sprintf("gavel-seq.%s.%d.%d", id.name, id.sequence, revision))
		began := s.client.now()
		got, err := members.call(ctx, r, time.Until(end), limit)
		if err == nil || partsOf(err).Code != "idempotency-key-expired" {
			return got, err
		}
		revision = got.revision()
		members.revision.Store(revision)
		var problem struct {
			RetainedMs int64 `json:"retained_ms"`
		}
		_ = got.decode(&problem) // Without the field the outcome is unknown.
		expired := *partsOf(err)
		expired.kind = ErrUnavailable
		// The cluster remembers all writes of the last retained_ms, so a younger one did not run.
		if (2 * s.client.since(began)).Milliseconds() >= problem.RetainedMs {
			expired.Code = "outcome-unknown"
			expired.Detail = "the cluster no longer remembers whether it executed the write"
			return nil, &expired
		}
		if time.Until(end) <= 0 {
			return nil, &expired
		}
	}
}

func (s *sequencer) borrow() (*clientID, error) {
	s.mutex.Lock()
	defer s.mutex.Unlock()
	if last := len(s.idle) - 1; last >= 0 {
		id := s.idle[last]
		s.idle = s.idle[:last]
		return id, nil
	}
	var random [16]byte
	if _, err := rand.Read(random[:]); err != nil {
		return nil, &Error{Code: "no-randomness", Detail: err.Error(), cause: err}
	}
	return &clientID{name: base64.RawURLEncoding.EncodeToString(random[:])}, nil
}

func (s *sequencer) giveBack(id *clientID) {
	s.mutex.Lock()
	defer s.mutex.Unlock()
	s.idle = append(s.idle, id)
}
