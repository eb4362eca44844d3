package gavel

import (
	"context"
	"fmt"
	"net/http"
	"os/exec"
	"sync/atomic"
	"syscall"
	"testing"
	"time"
)

// startShell returns a shell and its child.
func startShell(t *testing.T, ctx context.Context) (*exec.Cmd, process) {
	shell, pid := exec.CommandContext(ctx, "sh", "-c", "sleep 60 & echo $!; wait"), 0
	output, _ := shell.StdoutPipe()
	if err := shell.Start(); err != nil {
		t.Fatal(err)
	}
	if _, err := fmt.Fscan(output, &pid); err != nil {
		t.Fatal(err)
	}
	child, _, _ := readProcess(pid)
	t.Cleanup(func() {
		if child.isRunning() {
			syscall.Kill(pid, syscall.SIGKILL)
		}
		shell.Wait()
	})
	return shell, child
}

// awaitsExitAtRelease delays the response to the release until the orphan has exited. The client gives up on a slow
// release, so a test must also wait for isReleased.
func awaitsExitAtRelease(t *testing.T, m *mock, orphan process) (isReleased func() bool) {
	var hasResponded atomic.Bool
	m.on(closing, func(http.ResponseWriter, *http.Request) {
		await(t, "the orphan has exited before the release", func() bool { return !orphan.isRunning() })
		hasResponded.Store(true)
	})
	return hasResponded.Load
}

// forgetLatestRecord keeps an earlier loss or cancellation from counting as simultaneous with the next.
func forgetLatestRecord() {
	records.Lock()
	defer records.Unlock()
	records.latestAt = time.Time{}
}

func TestTheOrphansOfACancelledCommandAreKilledButUnrelatedProcessesAreNot(t *testing.T) {
	m := newMock(t)
	m.on(keepingAlive, responds(404, `{"code":"session-not-found","asked_to_let_go":{}}`))
	_, unrelated := startShell(t, background)
	var isReleased func() bool
	m.WithLock(background, "deploy", func(ctx context.Context, _ *Lock) error {
		shell, orphan := startShell(t, ctx)
		isReleased = awaitsExitAtRelease(t, m, orphan)
		forgetLatestRecord()
		m.slept.Add(int64(defaultTTL / 3))
		return shell.Wait()
	})
	await(t, "the lock is released", isReleased)
	if !unrelated.isRunning() {
		t.Fatal("the unrelated process was killed")
	}
}

// An expiringContext reaches its deadline when the test cancels it.
type expiringContext struct{ context.Context }

func (expiringContext) Value(any) any { return nil } // Derived contexts must not find the embedded one.

func (c expiringContext) Err() error {
	if c.Context.Err() != nil {
		return context.DeadlineExceeded
	}
	return nil
}

func TestTheOrphansOfACommandAreKilledWhenTheCallersContextExpires(t *testing.T) {
	for _, isThenLost := range []bool{false, true} {
		m := newMock(t)
		outer, expire := context.WithCancel(background)
		defer expire()
		var isReleased func() bool
		m.WithLock(expiringContext{outer}, "deploy", func(ctx context.Context, lock *Lock) error {
			shell, orphan := startShell(t, ctx)
			isReleased = awaitsExitAtRelease(t, m, orphan)
			forgetLatestRecord()
			expire()
			if shell.Wait(); ctx.Err() != context.DeadlineExceeded {
				t.Error(ctx.Err())
			}
			if isThenLost {
				forgetLatestRecord()
				lock.markRevoked("deploy")
			}
			return nil
		})
		await(t, "the lock is released", isReleased)
	}
}
