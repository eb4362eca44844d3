package gavel

import (
	"context"
	"time"
)

// A runResult is what a release reports for a run. Without one, the run counts as interrupted.
type runResult string

const (
	succeeded  runResult = "&exit_code=0"
	failed     runResult = "&exit_code=1"
	notStarted runResult = "&started=false"
)

func runOption(field string, value any) LockOption {
	return lockOption(func(w *lockConfig) {
		if w.run == nil {
			w.run = object{}
		}
		w.run[field] = value
	})
}

// Label names the run of RunOnce, such as a date or a version.
func Label(label string) LockOption { return runOption("once", label) }

// Every sets the period of the job of RunOnce. Without Label, the label is the period's start by the cluster's clock.
func Every(period time.Duration) LockOption { return runOption("every", milliseconds(period)) }

// Offset shifts the periods of Every, which are multiples of the period since 1970 in UTC.
func Offset(d time.Duration) LockOption { return runOption("offset", milliseconds(d)) }

// Attempts sets how many runs the label of RunOnce may have until one succeeds. The default is 1.
func Attempts(n int) LockOption { return runOption("attempts", n) }

// RunOnce runs work as WithLock does, unless its label has already run on any host, and reports whether it ran. It
// requires the option Label or Every.
//
// The cluster records a nil error as a success, another error or a panic as a failure, and a lost lock as an
// interruption.
func (c *Client) RunOnce(ctx context.Context, name string, work Work, options ...LockOption) (ran bool, err error) {
	config, err := c.newLockConfig(append(forWork(options), lockOption(func(w *lockConfig) { w.isRun = true })))
	if err != nil {
		return false, err
	}
	lock, err := c.acquire(ctx, []string{name}, config)
	fingerprint, _ := c.members.identity()
	switch refusal := asError(err); {
	case refusal.Code == "already-run":
		return false, nil
	case refusal.Code == "malformed-body" && fingerprint == "":
		// A member before 0.4.0 sends no fingerprint, and does not know the fields of a run.
		refusal.Code, refusal.Detail = "needs-level", "runs require a cluster of Gavel 0.4.0 ("+refusal.Detail+")"
	}
	if err != nil {
		return false, err
	}
	err = runWithLock(ctx, lock, func(ctx context.Context, lock *Lock) error {
		ran = true
		lock.setResult(failed)
		err := work(ctx, lock)
		if err == nil {
			lock.setResult(succeeded)
		}
		return err
	})
	return ran, err
}

func (l *hold) setResult(result runResult) {
	l.session.mutex.Lock()
	defer l.session.mutex.Unlock()
	l.result = result
}
