package gavel

import (
	"context"
	"runtime"
	"sync"
	"sync/atomic"
	"time"
)

// A lane is a kind of requests that may share a batch. Keep-alives have their own, so that no call can delay them.
type lane uint8

const (
	noLane lane = iota
	callLane
	keepAliveLane
	lanes
)

const (
	// A member accepts 256 parts and 1 MiB. With fewer parts, it works on one batch while the client fills the next.
	mostParts    = 128
	largestPart  = 32 << 10
	largestBatch = 1<<20 - largestPart
	// longestGathering keeps callers that compute for long between their calls from delaying the others.
	longestGathering = 3 * time.Millisecond
	// keepAliveGathering is the time in which the sessions of one tick wake. They send early, so this delays nothing.
	keepAliveGathering = 2 * time.Millisecond
	// unbatchedFor is how long a link sends single requests after a batch was rejected.
	unbatchedFor = time.Minute
)

// A batcher gathers the requests of one lane and link that are ready at the same time.
//
// The first caller leads a batch. A call waits for neither a timer nor a response, but it lets the goroutines run that
// can: those that an earlier batch has just woken, and once all others. It sends its request singly if none has joined.
type batcher struct {
	callers atomic.Int32 // This many goroutines are in send.
	waking  atomic.Int32 // This many of them have been woken, but have not run yet.

	gathering  atomic.Pointer[batch] // It is written with the mutex.
	mutex      sync.Mutex
	rejectedAt time.Time
}

func (b *batcher) send(ctx context.Context, to *link, r *request, e envelope, limit time.Duration) (*response, error) {
	isAlone := b.callers.Add(1) == 1 && r.lane == callLane
	defer b.callers.Add(-1)
	if isAlone || partSize(r) > largestPart {
		return to.exchange(ctx, r, e, limit)
	}
	r.connection.Store(nil)
	p := &part{request: r, done: make(chan struct{})}
	shared, leads := b.add(p, e)
	if leads {
		b.gather(shared, r.lane)
		if len(shared.parts) > 1 {
			go shared.run(to)
		} else {
			shared = nil
		}
	}
	if shared == nil {
		return to.exchange(ctx, r, e, limit)
	}
	got, err := shared.await(ctx, p, limit)
	if err == errBatchRejected {
		return to.exchange(ctx, r, e, longer(limit-time.Since(shared.began), firstPause))
	}
	return got, err
}

// add returns nil while the link takes no batches.
func (b *batcher) add(p *part, e envelope) (_ *batch, leads bool) {
	b.mutex.Lock()
	defer b.mutex.Unlock()
	if !b.rejectedAt.IsZero() && time.Since(b.rejectedAt) < unbatchedFor {
		return nil, false
	}
	shared := b.gathering.Load()
	if leads = shared == nil || shared.envelope != e; leads {
		b.stopGathering(shared)
		shared = newBatch(b, e)
		b.gathering.Store(shared)
	}
	shared.add(p)
	if len(shared.parts) == mostParts || shared.size >= largestBatch {
		b.stopGathering(shared)
	}
	return shared, leads
}

// gather returns when no further part can join the batch.
func (b *batcher) gather(shared *batch, l lane) {
	switch {
	case l == keepAliveLane:
		time.Sleep(keepAliveGathering)
	case b.waking.Load() > 0:
		<-shared.gathered
	default:
		runtime.Gosched()
	}
	b.mutex.Lock()
	defer b.mutex.Unlock()
	b.stopGathering(shared)
}

// stopGathering requires the mutex. The batch may be nil.
func (b *batcher) stopGathering(shared *batch) {
	if shared != nil && b.gathering.CompareAndSwap(shared, nil) {
		signal(shared.gathered)
	}
}

// recordAwake is called by each woken caller. The last one wakes the leader, which usually runs only after that caller
// has added its next request.
func (b *batcher) recordAwake() {
	isLast := b.waking.Add(-1) == 0
	if shared := b.gathering.Load(); shared != nil && (isLast || time.Since(shared.began) > longestGathering) {
		signal(shared.gathered)
	}
}

func (b *batcher) recordRejection() {
	b.mutex.Lock()
	defer b.mutex.Unlock()
	b.rejectedAt = time.Now()
}
