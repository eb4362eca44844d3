//go:build !go1.20

package gavel

import "context"

// withCause drops the cause, which contexts have only from Go 1.20 on. Lock.Err tells of the loss.
func withCause(parent context.Context) (context.Context, func(cause error)) {
	ctx, cancel := context.WithCancel(parent)
	return ctx, func(error) { cancel() }
}
