package gavel

import (
	"context"
	"errors"
	"net/http"
	"runtime"
	"strings"
	"testing"
	"time"
)

var background = context.Background()

func TestWorkThatTheLossCancelledGivesErrLost(t *testing.T) {
	m := newMock(t)
	err := m.WithLock(background, "deploy", func(ctx context.Context, lock *Lock) error {
		m.sleepThroughTheLease()
		<-ctx.Done()
		if !errors.Is(lock.Err(), ErrLost) {
			t.Errorf("Err is %v", lock.Err())
		}
		return ctx.Err()
	})
	var parts *Error
	if !errors.Is(err, ErrLost) || !errors.As(err, &parts) || parts.Code != "lock-lost" {
		t.Fatal(err)
	}
}

func TestTheEndOfTheContextDoesNotEndTheHold(t *testing.T) {
	m := newMock(t)
	outer, cancel := context.WithCancel(background)
	defer cancel()
	err := m.WithLock(outer, "deploy", func(ctx context.Context, lock *Lock) error {
		cancel()
		<-ctx.Done()
		m.slept.Add(int64(defaultTTL / 3))
		await(t, "a keep-alive is sent", func() bool { return m.times("POST /v1/sessions/s1/keepalive") > 0 })
		if lock.Check() != nil || m.times(closing) != 0 {
			t.Error("the hold has ended")
		}
		return ctx.Err()
	})
	if err != context.Canceled || m.times(closing) != 1 {
		t.Fatal(err, m.times(closing))
	}
}

func TestAPanicReleasesAndLeavesNoGoroutine(t *testing.T) {
	m := newMock(t)
	runs := func() bool {
		stacks := make([]byte, 1<<20)
		text := string(stacks[:runtime.Stack(stacks, true)])
		return strings.Contains(text, "(*Session)")
	}
	defer func() {
		if got := recover(); got != "own" || m.times(closing) != 1 {
			t.Fatal(got, m.times(closing))
		}
		await(t, "no goroutine is left", func() bool { return !runs() })
	}()
	m.WithLock(background, "deploy", func(context.Context, *Lock) error {
		await(t, "the session's goroutines are seen", runs)
		panic("own")
	})
}

func TestAReleaseTellsItsOwnFirstTryFromALoss(t *testing.T) {
	gone := responds(404, `{"code":"session-not-found"}`)
	for want, responses := range map[error][]http.HandlerFunc{nil: {aborts, gone}, ErrLost: {gone}} {
		m := newMock(t)
		m.on(closing, responses...)
		err := m.WithLock(background, "deploy", func(context.Context, *Lock) error { return nil })
		if !errors.Is(err, want) || m.times(closing) != len(responses) {
			t.Errorf("got %v after %d tries, want %v", err, m.times(closing), want)
		}
	}
}

func TestADeadlineOfTheContextNamesTheHolder(t *testing.T) {
	m := newMock(t)
	m.on(granting, responds(409, `{"code":"lock-held","holders":[{"session":"s9"}]}`))
	ctx, cancel := context.WithTimeout(background, time.Second)
	defer cancel()
	_, err := m.Acquire(ctx, "deploy")
	if !errors.Is(err, ErrTimeout) || !errors.Is(err, context.DeadlineExceeded) ||
		!strings.Contains(err.Error(), "s9") || m.times(closing) != 1 {
		t.Fatal(err, m.times(closing))
	}
}

func TestADeadlineOfTheContextIsNoTimeoutUnlessTheLockIsHeld(t *testing.T) {
	held, full := responds(409, `{"code":"lock-held"}`), responds(429, `{"code":"limit-reached"}`)
	for _, each := range []struct {
		code      string
		responses []http.HandlerFunc
	}{
		{"limit-reached", []http.HandlerFunc{full}},
		{"limit-reached", []http.HandlerFunc{held, full}},
		{"unreachable", []http.HandlerFunc{held, aborts}},
	} {
		m := newMock(t)
		m.on(granting, each.responses...)
		ctx, cancel := context.WithTimeout(background, time.Second)
		_, err := m.Acquire(ctx, "deploy")
		cancel()
		if !errors.Is(err, ErrUnavailable) || !errors.Is(err, context.DeadlineExceeded) || asError(err).Code != each.code {
			t.Errorf("got %v, want %s", err, each.code)
		}
	}
}

func TestARefusedGuardLosesTheLock(t *testing.T) {
	m := newMock(t)
	m.on("PUT /v1/config/k", responds(409, `{"code":"stale-token"}`))
	err := m.WithLock(background, "deploy", func(ctx context.Context, lock *Lock) error {
		if _, err := m.Put(ctx, "k", nil, Guard(lock)); !errors.Is(err, ErrLost) || ctx.Err() == nil {
			t.Error(err, ctx.Err())
		}
		return nil
	})
	if !errors.Is(err, ErrLost) {
		t.Fatal(err)
	}
}

func TestAStrayHoldThatIsReleasedWhileItIsGrantedAgainIsNotHandedOut(t *testing.T) {
	m := newMock(t)
	s, err := m.OpenSession(background)
	if err != nil {
		t.Fatal(err)
	}
	defer s.Close()
	m.on("POST /v1/sessions/s1/keepalive",
		responds(200, `{"held":[{"name":"deploy","token":7}],"held_count":1,"revision":7}`), responds(200, `{}`))
	m.on(releasing, func(w http.ResponseWriter, r *http.Request) {
		await(t, "the acquire has come", func() bool { return m.times(granting) > 0 })
		responds(200, `{}`)(w, r)
	})
	m.on(granting, func(w http.ResponseWriter, r *http.Request) {
		await(t, "the release has ended", func() bool {
			s.mutex.Lock()
			defer s.mutex.Unlock()
			return len(s.released) == 0
		})
		responds(200, `{"token":7}`)(w, r)
	}, responds(201, `{"token":9}`))
	m.slept.Add(int64(defaultTTL / 3))
	await(t, "the release has come", func() bool { return m.times(releasing) > 0 })
	if lock, err := m.Acquire(background, "deploy", InSession(s)); err != nil || lock.Token() != 9 {
		t.Fatal(lock, err)
	}
}

func TestOnlyAHeldLockThatIsUnreachableCausesAWarning(t *testing.T) {
	m := newMock(t)
	for _, name := range []string{"released", "kept", "dropped"} {
		m.on("PUT /v1/locks/"+name, responds(201, `{"token":7,"session":"s1"}`))
	}
	acquire := func(name string) *Lock {
		lock, err := m.Acquire(background, name)
		if err != nil {
			t.Fatal(err)
		}
		return lock
	}
	acquire("released").Release()
	defer acquire("kept").Release()
	defer acquire("dropped").Session().Close()
	await(t, "the dropped lock is reported", func() bool {
		runtime.GC()
		return m.warnings.has("dropped")
	})
	if m.warnings.has("released") || m.warnings.has("kept") {
		t.Fatal("another lock was reported")
	}
}

func await(t *testing.T, what string, isSo func() bool) {
	t.Helper()
	for end := time.Now().Add(10 * time.Second); !isSo(); time.Sleep(5 * time.Millisecond) {
		if time.Now().After(end) {
			t.Errorf("waited in vain until %s", what)
			return
		}
	}
}
