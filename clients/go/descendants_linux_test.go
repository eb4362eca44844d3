package gavel

import (
	"context"
	"fmt"
	"net/http"
	"os/exec"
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

func TestTheOrphansOfACancelledCommandAreKilledButUnrelatedProcessesAreNot(t *testing.T) {
	m := newMock(t)
	m.on(keepingAlive, responds(404, `{"code":"session-not-found","asked_to_let_go":{}}`))
	_, unrelated := startShell(t, background)
	m.WithLock(background, "deploy", func(ctx context.Context, _ *Lock) error {
		shell, orphan := startShell(t, ctx)
		m.on(closing, func(w http.ResponseWriter, _ *http.Request) {
			await(t, "the orphan has exited before the release", func() bool { return !orphan.isRunning() })
		})
		records.Lock()
		records.latestAt = time.Time{} // The loss of an earlier test must not count as simultaneous.
		records.Unlock()
		m.slept.Add(int64(defaultTTL / 3))
		return shell.Wait()
	})
	if !unrelated.isRunning() || m.times(closing) == 0 { // The client repeats a release whose response is slow.
		t.Fatal(unrelated.isRunning(), m.times(closing))
	}
}
