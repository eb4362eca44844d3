//go:build go1.20

package gavel

import (
	"context"
	"testing"
)

func TestTheContextKeepsTheCauseOfTheCallers(t *testing.T) {
	outer, cancel := context.WithCancelCause(background)
	newMock(t).WithLock(outer, "deploy", func(ctx context.Context, _ *Lock) error {
		cancel(ErrUnavailable)
		if <-ctx.Done(); context.Cause(ctx) != ErrUnavailable {
			t.Error(context.Cause(ctx))
		}
		return nil
	})
}

func TestTheCauseOfTheContextIsErrLost(t *testing.T) {
	m := newMock(t)
	var cause error
	m.WithLock(background, "deploy", func(ctx context.Context, _ *Lock) error {
		m.sleepThroughTheLease()
		<-ctx.Done()
		cause = context.Cause(ctx)
		return nil
	})
	if cause != ErrLost {
		t.Fatal(cause)
	}
}
