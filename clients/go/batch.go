package gavel

import (
	"bufio"
	"context"
	"errors"
	"io"
	"os"
	"sync"
	"sync/atomic"
	"time"
)

// errBatchRejected means that no part was executed, so each is sent singly.
var errBatchRejected = errors.New("the batch was rejected")

// A batch is one request to /v1/batch. Each part has its own caller, who may give up without affecting the others.
type batch struct {
	batcher  *batcher
	envelope envelope
	began    time.Time
	gathered chan struct{}
	parts    []*part
	size     int // This is at least the length of the body.

	ctx        context.Context
	cancel     context.CancelFunc
	awaited    atomic.Int32 // This many parts have neither a result nor been abandoned.
	connection atomic.Pointer[connection]
	// receivingAt is the age of the batch at the latest read within a response, or 0 between two responses.
	receivingAt atomic.Int64

	mutex sync.Mutex // This keeps a caller from changing its request for a retry while the body is written.
}

// A part has its result once done is closed.
type part struct {
	request   *request
	isSettled atomic.Bool // The part has got its result, or its caller has given up.
	done      chan struct{}
	got       *response
	err       error
}

func newBatch(owner *batcher, e envelope) *batch {
	b := &batch{batcher: owner, envelope: e, began: time.Now(), gathered: make(chan struct{}, 1)}
	b.ctx, b.cancel = context.WithCancel(context.Background())
	return b
}

func (b *batch) add(p *part) {
	b.parts, b.size = append(b.parts, p), b.size+partSize(p.request)
	b.awaited.Add(1)
}

// await returns the result of a part as link.exchange would.
func (b *batch) await(ctx context.Context, p *part, limit time.Duration) (*response, error) {
	r, err := p.request, b.wait(ctx, p, limit)
	if err != nil && b.abandon(p) {
		r.timesSent++ // The batch may still be sent for the other parts.
		return nil, err
	}
	<-p.done
	b.batcher.recordAwake()
	if c := b.connection.Load(); c != nil && p.err != errBatchRejected {
		r.timesSent++
		r.identity.certificate, r.took = c.certificate, time.Since(b.began)
	}
	return p.got, p.err
}

func (b *batch) wait(ctx context.Context, p *part, limit time.Duration) error {
	timer := time.NewTimer(limit)
	defer timer.Stop()
	for {
		select {
		case <-p.done:
			return nil
		case <-ctx.Done():
			return ctx.Err()
		case <-timer.C:
		}
		// On a slow link, the response may be arriving, or follow the one that is.
		receivingAt := time.Duration(b.receivingAt.Load())
		left := receivingAt + limit - time.Since(b.began)
		if receivingAt == 0 || left <= 0 {
			return os.ErrDeadlineExceeded
		}
		timer.Reset(left)
	}
}

// abandon fails if the part has just got its result.
func (b *batch) abandon(p *part) bool {
	b.mutex.Lock()
	defer b.mutex.Unlock()
	if p.isSettled.Swap(true) {
		return false
	}
	if b.awaited.Add(-1) == 0 {
		b.cancel()
	}
	return true
}

// request leaves out the parts that have already been abandoned.
func (b *batch) request() *request {
	b.mutex.Lock()
	defer b.mutex.Unlock()
	r, kept := newRequest("POST", "/v1/batch"), b.parts[:0]
	r.header.Set("Content-Type", "application/http")
	r.body = make([]byte, 0, b.size)
	for _, p := range b.parts {
		if !p.isSettled.Load() {
			r.body, kept = appendPart(r.body, p.request), append(kept, p)
		}
	}
	b.parts = kept
	return r
}

// run sends the batch, and gives each part its result. It has no time limit, because the last caller to give up
// cancels it.
func (b *batch) run(to *link) {
	defer b.cancel()
	got, err := to.open(b.ctx, b.request(), b.envelope, forever, b.recordConnection)
	switch {
	case err != nil:
	case got.status == 200:
		if err = b.receive(got.stream); err == errMalformedPart {
			b.batcher.recordRejection()
		}
	case got.status < 500:
		got.stream.close()
		b.batcher.recordRejection()
		err = errBatchRejected
	default:
		got.isOfBatch, err = true, got.readBody()
	}
	if err != nil {
		got = nil
	}
	var failed []*part
	for _, p := range b.parts {
		failed = b.settle(failed, p, got, err)
	}
	b.wake(failed)
}

func (b *batch) recordConnection(c *connection) {
	b.mutex.Lock()
	defer b.mutex.Unlock()
	b.connection.Store(c)
	for _, p := range b.parts {
		if !p.isSettled.Load() {
			p.request.connection.Store(c)
		}
	}
}

// settle adds the part to those that must be woken, unless it has been settled before.
func (b *batch) settle(settled []*part, p *part, got *response, err error) []*part {
	if p.isSettled.Swap(true) {
		return settled
	}
	b.awaited.Add(-1)
	p.got, p.err = got, err
	return append(settled, p)
}

func (b *batch) wake(settled []*part) {
	b.batcher.waking.Add(int32(len(settled)))
	for _, p := range settled {
		close(p.done)
	}
}

type readerFunc func([]byte) (int, error)

func (f readerFunc) Read(into []byte) (int, error) { return f(into) }

var partReaders = sync.Pool{New: func() any { return bufio.NewReaderSize(nil, largestPartHead) }}

// receive returns the error for the parts that have got no response. The callers whose responses have arrived together
// are woken together, so that their next requests share a batch, too.
func (b *batch) receive(body *openBody) error {
	defer body.close()
	settled, isWithinPart := make([]*part, 0, len(b.parts)), false
	defer func() { b.wake(settled) }()
	in := partReaders.Get().(*bufio.Reader)
	defer partReaders.Put(in)
	defer in.Reset(nil)
	in.Reset(readerFunc(func(into []byte) (int, error) {
		b.wake(settled)
		settled = settled[:0]
		if b.receivingAt.Store(0); isWithinPart {
			b.receivingAt.Store(int64(time.Since(b.began)))
		}
		return body.Read(into)
	}))
	for left := len(b.parts); left > 0 && b.awaited.Load() > 0; left-- {
		isWithinPart = false
		if _, err := in.Peek(1); err != nil {
			return err
		}
		isWithinPart = true
		index, got, err := readPart(in)
		if err != nil {
			return err
		}
		if index >= len(b.parts) {
			return errMalformedPart
		}
		settled = b.settle(settled, b.parts[index], got, nil)
	}
	if b.awaited.Load() > 0 {
		return errMalformedPart
	}
	// The connection can be reused only after the end of the body.
	body.limit = usualSilence
	in.Peek(1)
	return io.EOF
}
