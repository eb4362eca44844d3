package gavel

import (
	"errors"
	"fmt"
	"io"
	"net"
	"os"
)

// Use errors.Is to test an Error for these kinds.
var (
	// ErrLost means that a lock or a session was lost: another client may hold the lock now, or soon.
	ErrLost = errors.New("gavel: lock lost")
	// ErrTimeout means that the timeout expired while the lock was held. The message names the holder.
	ErrTimeout = errors.New("gavel: timed out waiting for the lock")
	// ErrUnavailable means that no member completed the request in time. A write that was sent may have been applied.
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
	rank  failureRank // This applies only if Status is 0.
}

// Error returns the code and the detail.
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
	if found := findError(err); found != nil {
		return found
	}
	return &Error{}
}

// findError is separate so that asError is inlined, and a call that succeeds allocates no Error.
//
//go:noinline
func findError(err error) *Error {
	if err == nil {
		return nil
	}
	var found *Error
	errors.As(err, &found)
	return found
}

// A failureRank orders the failures of attempts by how much they tell the user.
type failureRank int

const (
	rankSilence       failureRank = iota - 2
	rankBrokenLink                // The connection was refused, reset or closed.
	rankMisconfigured             // TLS or DNS failed, or the server is not a member.
	rankMemberError
)

func unreachable(to endpoint, cause error) *Error {
	result := failure(ErrUnavailable, "unreachable", "%s: %v", to.text, cause)
	var network net.Error
	var system *os.SyscallError
	switch {
	case errors.As(cause, &network) && network.Timeout():
		result.rank = rankSilence
	case errors.As(cause, &system), errors.Is(cause, io.EOF), errors.Is(cause, io.ErrUnexpectedEOF),
		errors.Is(cause, net.ErrClosed):
		result.rank = rankBrokenLink
	}
	return result
}

func (e *Error) isSilence() bool { return e.rank == rankSilence }

func rankOf(err error) failureRank {
	if asError(err).Status != 0 {
		return rankMemberError
	}
	return asError(err).rank
}

// moreInformative prefers the later of two equal failures. The earlier one may be nil.
func moreInformative(earlier, later error) error {
	if earlier != nil && rankOf(earlier) > rankOf(later) {
		return earlier
	}
	return later
}
