package gavel

import (
	"context"
	"fmt"
	"time"
)

// forever is the longest wait. Adding it to the current time does not overflow.
const forever = 50 * 365 * 24 * time.Hour

// A stamp records two clocks, because the monotonic one may stop while the machine is suspended.
type stamp struct {
	awake  time.Time
	always time.Duration
}

func (c *Client) now() stamp { return stamp{time.Now(), c.clock()} }

func (c *Client) since(then stamp) time.Duration {
	return longer(time.Since(then.awake), c.clock()-then.always)
}

func (s stamp) plus(d time.Duration) stamp { return stamp{s.awake.Add(d), s.always + d} }

func (s stamp) notAfter(limit stamp) stamp {
	if s.awake.After(limit.awake) {
		s.awake = limit.awake
	}
	return stamp{s.awake, shorter(s.always, limit.always)}
}

func wallClock() time.Duration { return time.Duration(time.Now().UnixNano()) }

// pause sleeps for d, or until ctx is done or wake is ready. The channel may be nil.
func pause(ctx context.Context, d time.Duration, wake <-chan struct{}) error {
	timer := time.NewTimer(d)
	defer timer.Stop()
	select {
	case <-timer.C:
	case <-wake:
	case <-ctx.Done():
	}
	return ctx.Err()
}

var firstTick = time.Now()

// floorToTick shortens a wait so that it ends at a multiple of tick. Timers that do so wake the process together.
func floorToTick(wait, tick time.Duration) time.Duration {
	return wait - (time.Since(firstTick)+wait)%tick
}

func shorter(a, b time.Duration) time.Duration {
	if a < b {
		return a
	}
	return b
}

func longer(a, b time.Duration) time.Duration {
	if a > b {
		return a
	}
	return b
}

func milliseconds(d time.Duration) string { return fmt.Sprintf("%dms", d.Milliseconds()) }
