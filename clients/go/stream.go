package gavel

import (
	"context"
	"errors"
	"io"
	"time"
)

// oldestConfirmation also limits the silence of a stream. A member confirms it every 1.5 s.
const oldestConfirmation = 3500 * time.Millisecond

var (
	errLate        = errors.New("the stream's confirmation is too old")
	errInterrupted = errors.New("the stream cannot serve all subscribers")
)

// A route is the member at which a stream is opened, and how long that may take.
type route struct {
	members *members
	silence time.Duration
}

// A stream is one request of a feed. The feed's goroutine follows it.
type stream struct {
	route
	feed    *feed
	filters filterSet
	since   string
	created time.Time
	ctx     context.Context
	cancel  context.CancelFunc
	tried   *members // This stays at the member of the latest attempt. Only a poll can tell whether that has failed.

	// The feed's mutex guards the other fields.
	progress
	isConfirmed   bool
	successor     *route // This is set once the filters or the position no longer suit the subscribers.
	unwantedBytes int
	matches       []*subscription
}

func (st *stream) requestSuccessor(at route) {
	isFirst := st.successor == nil
	if st.successor = &at; isFirst {
		st.scheduleReplacement()
	}
}

// scheduleReplacement waits for a confirmation, so that a series of new subscribers cannot starve the old ones.
func (st *stream) scheduleReplacement() {
	if st.isConfirmed && st.successor != nil {
		time.AfterFunc(streamInterval-time.Since(st.created), st.cancel)
	}
}

// follow publishes the stream's events until it ends, and returns the cause.
func (st *stream) follow() error {
	r, err := withJSON("POST", "/v1/watch?since="+quote(st.since)+"&values=base64&consistency=linearizable", st.filters.document())
	if err != nil {
		return err
	}
	r.isStream, r.failsFast, r.silence = true, true, st.silence
	sent := st.feed.client.now()
	got, at, err := st.open(r)
	if err != nil || got.stream == nil {
		return errInterrupted
	}
	defer got.stream.close()
	if got.isPartial() {
		return errInterrupted
	}
	// The time that the connection took need not count against every confirmation.
	sent = sent.plus(got.stream.began.Sub(sent.awake))
	isMemberAtFault, err := st.read(r, got.stream, sent)
	if err != errLate && err != errInterrupted {
		err = unreachable(at.endpoint, err)
		isMemberAtFault = asError(err).isSilence()
	}
	if isMemberAtFault {
		st.members.leave(at, r)
	}
	return err
}

// open makes a second attempt if the first fails at once, as it does at a member whose exit has ended the last stream.
func (st *stream) open(r *request) (got *response, at *visit, err error) {
	for attempt := 0; attempt < 2; attempt++ {
		at, st.tried = st.members.visit(), st.members.clone()
		got, err = st.members.attempt(st.ctx, r, st.silence)
		if !errors.Is(err, ErrUnavailable) || asError(err).isSilence() {
			break
		}
	}
	return got, at, err
}

func (st *stream) read(r *request, body *openBody, confirmed stamp) (isMemberAtFault bool, _ error) {
	client, in := st.feed.client, newEventReader(body)
	var previous time.Duration
	for wasConfirmed := false; ; {
		m, err := in.next()
		if err != nil {
			return false, err
		}
		reached := progress{revision: m.revision}
		if m.isConfirmed {
			confirmed, previous = confirmed.plus(m.confirmedAfter-previous).notAfter(client.now()), m.confirmedAfter
			reached.confirmed, body.limit = confirmed, oldestConfirmation
		}
		st.feed.publish(st, m.events, reached)
		// A confirmation that is old on arrival is due to a delay, a suspend or the drift of a clock.
		if in.isDrained() && client.since(confirmed) > oldestConfirmation {
			return !m.isConfirmed, errLate
		}
		// Only a request renews a token, so the stream is opened again before its token expires.
		if signIn := st.members.signIn; m.isConfirmed && wasConfirmed && signIn != nil && signIn.isOutdated(r) {
			return false, io.EOF
		}
		wasConfirmed = wasConfirmed || m.isConfirmed
	}
}
