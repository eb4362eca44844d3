//go:build !go1.20

package gavel

import "context"

// withCause drops the cause, because contexts have one only from Go 1.20. Lock.Err still reports the loss.
func withCause(parent context.Context) (context.Context, func(cause error)) {
	ctx, cancel := context.WithCancel(parent)
	return ctx, func(error) { cancel() }
}
