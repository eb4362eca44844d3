package gavel

import (
	"context"
	"testing"
)

// Programs written for 0.3.0 may use unkeyed literals and store functions, so a new field or a variadic parameter
// would break them.
var (
	_ = Settings{nil, "", "", "", "", nil, nil}
	_ = Update{"", 0, nil, ""}
	_ = Outcome{false, 0, nil}
	_ = Transaction{nil, nil, nil}

	_ func(Settings) (*Client, error)                                               = New
	_ func(*Client, context.Context, string, string) func(func(Update, error) bool) = (*Client).Watch
)

func TestTheAccessorsOfAZeroLockWork(t *testing.T) {
	if lock := new(Lock); lock.Token() != 0 || lock.Names() != nil || lock.Lost() != nil || lock.Session() != nil {
		t.Fatal(lock)
	}
}
