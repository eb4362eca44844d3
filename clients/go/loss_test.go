package gavel

import (
	"context"
	"errors"
	"net/http"
	"strings"
	"testing"
	"time"
)

const keepingAlive = "POST /v1/sessions/s1/keepalive"

func timeUntilExit(lock *Lock) time.Duration {
	lock.session.mutex.Lock()
	defer lock.session.mutex.Unlock()
	return lock.timeUntilExit()
}

func TestAHolderThatIsAskedToStopLearnsWhoAskedAndKeepsItsTime(t *testing.T) {
	m := newMock(t)
	m.on(keepingAlive, responds(404, `{"code":"session-not-found","asked_to_let_go":{"author":"ada","reason":"it hangs"}}`))
	err := m.WithLock(background, "deploy", func(ctx context.Context, lock *Lock) error {
		m.slept.Add(int64(defaultTTL / 3))
		<-ctx.Done()
		if left := timeUntilExit(lock); left <= unwindTime {
			t.Error(left)
		}
		return ctx.Err()
	})
	if !errors.Is(err, ErrLost) || !strings.Contains(err.Error(), "ada: it hangs") || m.times(closing) != 1 {
		t.Fatal(err, m.times(closing))
	}
}

func TestAHolderWhoseLockHasPassedOnHasOnlyAMoment(t *testing.T) {
	m := newMock(t)
	m.on(keepingAlive, responds(404, `{"code":"session-not-found"}`))
	m.WithLock(background, "deploy", func(ctx context.Context, lock *Lock) error {
		m.slept.Add(int64(defaultTTL / 3))
		<-ctx.Done()
		if left := timeUntilExit(lock); left > unwindTime {
			t.Error(left)
		}
		return nil
	}, ContinueOnLoss())
}

func TestOnlyWorkThatTheLibraryRunsExitsByDefault(t *testing.T) {
	m := newMock(t)
	expect := func(want bool) Work {
		return func(_ context.Context, lock *Lock) error {
			if lock.exitsOnLoss != want {
				t.Errorf("exitsOnLoss is %v", !want)
			}
			return lock.Release()
		}
	}
	m.WithLock(background, "deploy", expect(true))
	m.WithLock(background, "deploy", expect(false), ContinueOnLoss())
	lock, _ := m.Acquire(background, "deploy")
	expect(false)(background, lock)
}

func TestClosingASessionKeepsItsLocksUntilTheirWorkHasReturned(t *testing.T) {
	m := newMock(t)
	s, err := m.OpenSession(background)
	if err != nil {
		t.Fatal(err)
	}
	err = m.WithLock(background, "deploy", func(ctx context.Context, _ *Lock) error {
		if s.Close(); m.times(closing) != 0 {
			t.Error("the session was closed under running work")
		}
		return ctx.Err()
	}, InSession(s))
	if !errors.Is(err, ErrLost) || m.times(closing) != 1 {
		t.Fatal(err, m.times(closing))
	}
}

func TestAKeepAliveIsRepeatedWhileTheFirstIsStillOpen(t *testing.T) {
	m := newMock(t)
	repeated := make(chan struct{})
	m.on(keepingAlive, func(_ http.ResponseWriter, r *http.Request) {
		select {
		case <-repeated:
		case <-r.Context().Done():
			t.Error("the first keep-alive has ended")
		}
	}, func(w http.ResponseWriter, r *http.Request) {
		close(repeated)
		hangs(w, r)
	}, responds(200, `{}`))
	m.WithLock(background, "deploy", func(context.Context, *Lock) error {
		m.slept.Add(int64(defaultTTL / 3))
		await(t, "a third keep-alive is sent", func() bool { return m.times(keepingAlive) >= 3 })
		return nil
	}, TTL(2*defaultTTL)) // The keep-alives are due at the same times, but each may stay open for longer.
}

func TestALockCannotBeAcquiredWithItsOwnContext(t *testing.T) {
	m, other := newMock(t), newMock(t)
	nothing := func(context.Context, *Lock) error { return nil }
	err := m.WithLock(background, "deploy", func(ctx context.Context, _ *Lock) error {
		return other.WithLock(ctx, "deploy", func(ctx context.Context, _ *Lock) error {
			return m.WithLocks(ctx, []string{"build", "deploy"}, nothing)
		})
	})
	if asError(err).Code != "deadlock" || m.times(granting) != 1 || other.times(granting) != 1 {
		t.Fatal(err)
	}
}

func TestALockOfAnEnclosingCommandIsADeadlock(t *testing.T) {
	m := newMock(t)
	m.on(granting, responds(409, `{"code":"lock-held","holders":[{"session":"s9"}]}`))
	for enclosing, want := range map[string]string{"s8,s9": "deadlock", "s99": "timed-out"} {
		m.enclosingSessions = enclosing
		if _, err := m.Acquire(background, "deploy", Timeout(0)); asError(err).Code != want {
			t.Error(enclosing, err)
		}
	}
}

func TestANestedSharedLockIsADeadlockOnlyIfItWouldWait(t *testing.T) {
	m := newMock(t)
	nothing := func(context.Context, *Lock) error { return nil }
	m.WithLock(background, "deploy", func(ctx context.Context, _ *Lock) error {
		if err := m.WithLock(ctx, "deploy", nothing, Shared()); err != nil {
			t.Error(err)
		}
		m.on(granting, responds(409, `{"code":"lock-held"}`))
		if err := m.WithLock(ctx, "deploy", nothing, Shared(), Timeout(time.Minute)); asError(err).Code != "deadlock" {
			t.Error(err)
		}
		return nil
	}, Shared())
}
