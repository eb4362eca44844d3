package gavel

import (
	"context"
	"sync"
	"time"
)

// clockTolerance is how far the two clocks of a stamp may diverge before sleepers must look at them again.
const clockTolerance = 10 * time.Millisecond

// A suspendDetector wakes sessions within a second after the machine was suspended, during which their timers did not
// advance. One check for each client spares every session a check of its own.
type suspendDetector struct {
	client *Client

	mutex      sync.Mutex
	users      int
	isChecking bool
	offset     time.Duration // This was the difference of the clocks when resumed was created.
	resumed    chan struct{}
}

// A sleeper belongs to one goroutine, which must close it.
type sleeper struct {
	detector *suspendDetector
	resumed  <-chan struct{}
}

func (d *suspendDetector) newSleeper() *sleeper {
	d.mutex.Lock()
	defer d.mutex.Unlock()
	if d.users++; !d.isChecking {
		d.isChecking, d.offset, d.resumed = true, d.currentOffset(), make(chan struct{})
		time.AfterFunc(time.Second, d.check)
	}
	return &sleeper{d, d.resumed}
}

func (d *suspendDetector) currentOffset() time.Duration {
	return d.client.clock() - time.Since(firstTick)
}

func (d *suspendDetector) check() {
	d.mutex.Lock()
	defer d.mutex.Unlock()
	if offset := d.currentOffset(); offset > d.offset+clockTolerance || offset < d.offset-clockTolerance {
		close(d.resumed)
		d.offset, d.resumed = offset, make(chan struct{})
	}
	if d.isChecking = d.users > 0; d.isChecking {
		time.AfterFunc(time.Second, d.check)
	}
}

// pause is the function pause, but also ends after a suspend since the previous call.
func (s *sleeper) pause(ctx context.Context, d time.Duration, wake <-chan struct{}) {
	timer := time.NewTimer(d)
	defer timer.Stop()
	select {
	case <-timer.C:
	case <-wake:
	case <-ctx.Done():
	case <-s.resumed:
		s.detector.mutex.Lock()
		defer s.detector.mutex.Unlock()
		s.resumed = s.detector.resumed
	}
}

func (s *sleeper) close() {
	s.detector.mutex.Lock()
	defer s.detector.mutex.Unlock()
	s.detector.users--
}
