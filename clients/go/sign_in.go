package gavel

import (
	"context"
	"errors"
	"sync"
	"time"
)

const (
	longestRetryPause = 5 * time.Second
	shortestWait      = 250 * time.Millisecond
)

// A sender sends a request to one member.
type sender func(ctx context.Context, r *request, limit time.Duration) (*response, error)

// signIn exchanges a JWT for short-lived access tokens, and renews them. An exchange is part of the attempt that
// needs it, so the caller's retries provide the failover.
type signIn struct {
	client *Client
	file   *jwtFile

	mutex   sync.Mutex // This also guards the fields of token.
	token   *issuedToken
	running *tokenExchange
}

type issuedToken struct {
	text      string
	lifetime  time.Duration
	requested stamp
	// The renewal is due at the age due, or when the file no longer has jwt. A failure updates both.
	jwt                   string
	due                   time.Duration
	hasWarned, isRejected bool
}

// A tokenExchange has its result once done is closed.
type tokenExchange struct {
	done  chan struct{}
	token *issuedToken
	err   error
}

// longestWait limits a queued request, because a wait for a lock ends with the token of its latest request. The
// last third of the lifetime has room for two.
func (s *signIn) longestWait() time.Duration {
	s.mutex.Lock()
	defer s.mutex.Unlock()
	if s.token == nil {
		return shortestWait
	}
	return shorter(longer(s.token.lifetime/8, shortestWait), longestWait)
}

// attempt sends the request with a token, and once more with a new one after a 401. A second 401 is final only if the
// cluster has issued the same token again. Another token may have expired or been revoked while the request was open.
func (s *signIn) attempt(ctx context.Context, send sender, r *request, limit time.Duration) (*response, error) {
	for rejected := ""; ; {
		began := time.Now()
		token, err := s.current(ctx, send, shorter(limit, usualAttempt))
		if err != nil {
			return nil, err
		}
		r.token = token.text
		got, err := send(ctx, r, longer(limit-time.Since(began), limit/2))
		refusal := asError(err)
		if refusal.Status != 401 || token.text == rejected {
			return got, err
		}
		s.mutex.Lock()
		if s.token.text == token.text {
			s.token.isRejected = true
		}
		s.mutex.Unlock()
		if rejected != "" {
			refusal.kind = ErrUnavailable
			return got, refusal
		}
		rejected = token.text
	}
}

// isOutdated reports whether the request's token has been replaced, or is due to be.
func (s *signIn) isOutdated(r *request) bool {
	jwt, _ := s.file.read() // Once a JWT has been read, that one replaces an unusable file.
	s.mutex.Lock()
	defer s.mutex.Unlock()
	token := s.usable()
	return token == nil || !s.isFresh(token, jwt) || token.text != r.token
}

// isFresh requires the mutex.
func (s *signIn) isFresh(token *issuedToken, jwt string) bool {
	return token.jwt == jwt && s.client.since(token.requested) < token.due
}

// usable returns nil if the token was rejected or has expired. The caller must hold the mutex.
func (s *signIn) usable() *issuedToken {
	if s.token == nil || s.token.isRejected || s.client.since(s.token.requested) >= s.token.lifetime {
		return nil
	}
	return s.token
}

func (s *signIn) current(ctx context.Context, send sender, limit time.Duration) (*issuedToken, error) {
	jwt, err := s.file.read()
	if err != nil {
		return nil, err
	}
	s.mutex.Lock()
	token, other := s.usable(), s.running
	if token != nil && (other != nil || s.isFresh(token, jwt)) {
		s.mutex.Unlock()
		return token, nil
	}
	if other != nil {
		s.mutex.Unlock()
		return other.await(ctx, limit)
	}
	own := &tokenExchange{done: make(chan struct{})}
	s.running = own
	s.mutex.Unlock()

	renewed, err := s.exchange(ctx, send, jwt, token, limit)
	if token != nil && asError(err).Code == "unauthenticated" { // The current token was revoked.
		renewed, err = s.exchange(ctx, send, jwt, nil, limit)
	}
	s.finish(own, jwt, renewed, err)
	return own.token, own.err
}

// finish publishes the result. After a failure, that is the current token as long as it is usable.
func (s *signIn) finish(own *tokenExchange, jwt string, renewed *issuedToken, err error) {
	s.mutex.Lock()
	defer s.mutex.Unlock()
	defer close(own.done)
	s.running = nil
	switch token := s.usable(); {
	case err == nil:
		s.token, own.token = renewed, renewed
	case token == nil || asError(err).Code == "":
		own.err = err
	default:
		token.jwt = jwt
		token.due = s.client.since(token.requested) + shorter(token.lifetime/16, longestRetryPause)
		if !token.hasWarned {
			go s.client.log.Printf("gavel: the access token was not renewed, and is used until it expires: %v", err)
		}
		token.hasWarned, own.token = true, token
	}
}

// await returns the result of another call's exchange, but never the error of that call's context.
func (e *tokenExchange) await(ctx context.Context, limit time.Duration) (*issuedToken, error) {
	if err := pause(ctx, limit, e.done); err != nil {
		return nil, err
	}
	select {
	case <-e.done:
		if e.err == nil {
			return e.token, nil
		}
		if shared := *asError(e.err); shared.Code != "" {
			return nil, &shared
		}
	default:
	}
	silence := failure(ErrUnavailable, "unreachable", "no member has responded to the sign-in")
	silence.rank = rankSilence
	return nil, silence
}

// exchange signs in. Presenting the current token, if there is one, makes that a renewal, which no limit refuses.
func (s *signIn) exchange(ctx context.Context, send sender, jwt string, current *issuedToken, limit time.Duration) (*issuedToken, error) {
	r, err := withJSON("POST", "/v1/access/sign-in", object{"jwt": jwt})
	if err != nil {
		return nil, err
	}
	if current != nil {
		r.token = current.text
	}
	requested := s.client.now()
	got, err := send(ctx, r, limit)
	if refusal := (*Error)(nil); errors.As(err, &refusal) && refusal.Status != 0 {
		refusal.Detail = "cannot sign in with " + s.file.path + ": " + refusal.Detail
	}
	if err != nil {
		return nil, err
	}
	var issued struct {
		Token     string
		ExpiresIn string `json:"expires_in"`
	}
	_ = got.decode(&issued) // A malformed body has no valid duration.
	lifetime, err := time.ParseDuration(issued.ExpiresIn)
	if err != nil {
		return nil, failure(ErrUnavailable, "bad-response", "the response to the sign-in is malformed")
	}
	return &issuedToken{text: issued.Token, lifetime: lifetime, requested: requested, jwt: jwt, due: lifetime * 2 / 3}, nil
}
