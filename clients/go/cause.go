//go:build go1.20

package gavel

import "context"

func withCause(parent context.Context) (context.Context, func(cause error)) {
	return context.WithCancelCause(parent)
}
