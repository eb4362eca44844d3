package gavel

import (
	"errors"
	"fmt"
)

// Use errors.Is to test an Error for these kinds.
var (
	// ErrLost means that the lock was lost: another client may hold it now, or soon.
	ErrLost = errors.New("gavel: lock lost")
	// ErrTimeout means that the timeout expired while the lock was held. The message names the holder.
	ErrTimeout = errors.New("gavel: timed out waiting for the lock")
	// ErrUnavailable means that no member completed the request in time. A write may have been applied.
	ErrUnavailable = errors.New("gavel: cluster unavailable")
	// ErrConflict means that the precondition of a write failed.
	ErrConflict = errors.New("gavel: precondition failed")
	// ErrNotFound means that the key does not exist.
	ErrNotFound = errors.New("gavel: key not found")
)

// An Error describes any failure except that of the caller's context. Use errors.As to obtain it.
type Error struct {
	Code    string // Code is the error code of the cluster or the client, such as "bad-name".
	Detail  string
	Status  int    // Status is the HTTP status, or 0 if no member responded.
	Problem []byte // Problem is the JSON body of the error response.

	kind  error
	cause error
}

func (e *Error) Error() string { return "gavel: " + e.Code + ": " + e.Detail }

// Is reports whether the error is of the given kind.
func (e *Error) Is(kind error) bool { return kind == e.kind }

// Unwrap returns context.DeadlineExceeded if a deadline ended a wait, or the error from reading a file.
func (e *Error) Unwrap() error { return e.cause }

func failure(kind error, code, format string, values ...any) *Error {
	return &Error{Code: code, Detail: fmt.Sprintf(format, values...), kind: kind}
}

func badArgument(format string, values ...any) error {
	return failure(nil, "bad-argument", format, values...)
}

// asError returns an empty Error for nil and for other types of error, so its fields can always be read.
func asError(err error) *Error {
	parts := &Error{}
	errors.As(err, &parts)
	return parts
}
