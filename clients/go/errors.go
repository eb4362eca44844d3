package gavel

import (
	"errors"
	"fmt"
)

// These are the kinds of an Error, for errors.Is.
var (
	// ErrLost says that another may hold the lock, now or soon.
	ErrLost = errors.New("gavel: the lock is lost")
	// ErrTimeout says that the time is up, and a member reported that the lock is held. The message names the holder.
	ErrTimeout = errors.New("gavel: the lock was not got in time")
	// ErrUnavailable says that no member could serve in time. A write may have been done.
	ErrUnavailable = errors.New("gavel: no member could serve")
	// ErrConflict says that the condition of a write does not hold.
	ErrConflict = errors.New("gavel: the condition does not hold")
	// ErrNotFound says that there is no such key.
	ErrNotFound = errors.New("gavel: there is no such key")
)

// An Error is any failure but the end of the caller's context. It is for errors.As.
type Error struct {
	Code    string // The cluster's, such as "bad-name", or the client's.
	Detail  string
	Status  int    // Of HTTP, or 0 when no member has answered.
	Problem []byte // The cluster's whole answer, as JSON.

	kind  error
	cause error
}

func (e *Error) Error() string { return "gavel: " + e.Code + ": " + e.Detail }

// Is tells whether the error is of that kind.
func (e *Error) Is(kind error) bool { return kind == e.kind }

// Unwrap gives context.DeadlineExceeded where that ended a wait, and the reason why a file was unfit.
func (e *Error) Unwrap() error { return e.cause }

func failure(kind error, code, format string, values ...any) *Error {
	return &Error{Code: code, Detail: fmt.Sprintf(format, values...), kind: kind}
}

func misuse(format string, values ...any) error {
	return failure(nil, "bad-argument", format, values...)
}

// partsOf gives an empty Error for nil and for errors of others, so that its fields can always be read.
func partsOf(err error) *Error {
	parts := &Error{}
	errors.As(err, &parts)
	return parts
}
