package gavel

import (
	"bytes"
	"context"
	"errors"
	"io"
	"net"
	"net/http"
	"net/http/httptrace"
	"net/url"
	"os"
	"sync"
	"sync/atomic"
	"time"
)

const (
	mostIdleConnections = 1024
	// largestReservation limits the memory that a Content-Length reserves before the body has arrived.
	largestReservation = 16 << 20
)

// A link has the connections to one endpoint. All requests of a client share it.
type link struct {
	endpoint
	isAdvertised bool
	dialer       dialer
	transport    *http.Transport
	batchers     [lanes]batcher
	isVerified   atomic.Bool // The advertised endpoint has shown the cluster's fingerprint.
	failedAt     time.Time   // The cluster's mutex guards this.
}

// An envelope has the headers that depend on the client rather than on the request. A batch has one for all its parts.
type envelope struct{ token, fingerprint, endpointsTag string }

// connectLimitKey passes a request's limit for connecting through the transport.
type connectLimitKey struct{}

func newLink(to endpoint, files *tlsFiles, isAdvertised bool) *link {
	l := &link{endpoint: to, isAdvertised: isAdvertised,
		dialer: dialer{to: to, files: files, resolve: net.DefaultResolver.LookupHost}}
	l.transport = &http.Transport{
		DialContext: func(request context.Context, _, _ string) (net.Conn, error) {
			// A handshake is not wasted if its request gets another connection first.
			ctx, cancel := context.WithTimeout(context.Background(), request.Value(connectLimitKey{}).(time.Duration))
			defer cancel()
			return l.dialer.dial(ctx)
		},
		MaxIdleConnsPerHost: mostIdleConnections,
		IdleConnTimeout:     longestWait,
		DisableCompression:  true,
	}
	return l
}

func (l *link) isUnverified() bool { return l.isAdvertised && !l.isVerified.Load() }

// send is exchange, except that requests of one lane that are ready at the same time share a batch.
func (l *link) send(ctx context.Context, r *request, e envelope, limit time.Duration) (*response, error) {
	if r.lane == noLane {
		return l.exchange(ctx, r, e, limit)
	}
	return l.batchers[r.lane].send(ctx, l, r, e, limit)
}

// exchange sends a request, and reads its response. The limit applies to the wait for the response and to each pause
// within it, so a body is read to its end however slow the network is.
func (l *link) exchange(ctx context.Context, r *request, e envelope, limit time.Duration) (*response, error) {
	got, err := l.open(ctx, r, e, limit, nil)
	if err != nil || r.isStream && got.status == 200 {
		return got, err
	}
	began := got.stream.began
	if r.isBulk {
		got.body, _ = spareBodies.Get().([]byte)
	}
	if err := got.readBody(); err != nil {
		return nil, err
	}
	r.took = time.Since(began)
	return got, nil
}

// open returns a response whose body is still to be read from its stream. onConnection may be nil.
func (l *link) open(ctx context.Context, r *request, e envelope, limit time.Duration, onConnection func(*connection)) (*response, error) {
	b := &openBody{limit: limit}
	ctx, b.cancel = context.WithCancel(ctx)
	b.watchdog = time.AfterFunc(limit, func() {
		b.isLate.Store(true)
		b.cancel()
	})
	if r.interrupt != nil {
		go cancelOn(ctx, r.interrupt, b.cancel)
	}

	r.connection.Store(nil)
	traced := httptrace.WithClientTrace(context.WithValue(ctx, connectLimitKey{}, longer(usualSilence, r.silence)),
		// The transport may repeat a request on another connection. Each one counts as a possible execution.
		&httptrace.ClientTrace{GotConn: func(got httptrace.GotConnInfo) {
			b.connection, b.began = got.Conn.(*connection), time.Now()
			r.connection.Store(b.connection)
			r.identity.certificate = b.connection.certificate
			r.timesSent++
			if onConnection != nil {
				onConnection(b.connection)
			}
		}})
	received, err := l.transport.RoundTrip(l.httpRequest(r, e).WithContext(traced))
	if err != nil {
		b.close()
		return nil, b.causeOf(err)
	}
	if b.body, b.length = received.Body, received.ContentLength; r.silence != 0 {
		b.limit = r.silence
	}
	return &response{status: received.StatusCode, header: received.Header, stream: b}, nil
}

func (l *link) httpRequest(r *request, e envelope) *http.Request {
	host := l.address
	if l.scheme == "unix" {
		host = l.host
	}
	header := http.Header{"User-Agent": {"gavel-go"}}
	for _, each := range r.header {
		header[each.name] = []string{each.value}
	}
	if e.token != "" {
		header.Set("Authorization", "Bearer "+e.token)
	}
	if e.fingerprint != "" {
		header.Set("If-Cluster", e.fingerprint)
	}
	if e.endpointsTag != "" {
		header.Set("Known-Endpoints", e.endpointsTag)
	}
	// The dialer adds TLS. Opaque leaves the target unchanged, so the member validates a name such as a/../b.
	sent := &http.Request{Method: r.method, URL: &url.URL{Scheme: "http", Host: host, Opaque: r.target}, Header: header}
	if len(r.body) > 0 {
		sent.Body, sent.ContentLength = io.NopCloser(bytes.NewReader(r.body)), int64(len(r.body))
	}
	return sent
}

func cancelOn(ctx context.Context, interrupt <-chan struct{}, cancel context.CancelFunc) {
	select {
	case <-interrupt:
		cancel()
	case <-ctx.Done():
	}
}

// An openBody is the body of a response that is being received. A read fails after a pause that exceeds the limit.
type openBody struct {
	body       io.ReadCloser
	length     int64 // This is -1 if it is not known.
	limit      time.Duration
	connection *connection
	began      time.Time // The request was not sent before this time.
	cancel     context.CancelFunc
	watchdog   *time.Timer
	isLate     atomic.Bool
}

func (b *openBody) Read(into []byte) (int, error) {
	b.watchdog.Reset(b.limit)
	count, err := b.body.Read(into)
	if err != nil && err != io.EOF {
		err = b.causeOf(err)
	}
	return count, err
}

func (b *openBody) close() {
	if b.body != nil {
		b.body.Close()
	}
	b.watchdog.Stop()
	b.cancel()
}

func (b *openBody) causeOf(err error) error {
	switch {
	case b.isLate.Load():
		return os.ErrDeadlineExceeded
	case errors.Is(err, context.Canceled):
		return net.ErrClosed
	}
	return b.connection.causeOf(err)
}

// readBody replaces the stream with all its bytes.
func (a *response) readBody() (err error) {
	b := a.stream
	defer b.close()
	a.stream = nil
	a.body, err = readAll(b, b.length, a.body)
	return err
}

// spareBodies saves a long list from allocating and clearing memory for each page.
var spareBodies sync.Pool

// recycle gives up the body of a bulk request. The body of an error is part of the Error, and must be kept.
func (a *response) recycle() {
	spareBodies.Put(a.body)
	a.body = nil
}

// readAll reads length bytes, or up to the end if the length is negative. It overwrites spare, which may be nil.
func readAll(from io.Reader, length int64, spare []byte) ([]byte, error) {
	if 0 <= length && length <= largestReservation {
		if spare == nil || int64(cap(spare)) < length {
			spare = make([]byte, length)
		}
		_, err := io.ReadFull(from, spare[:length])
		return spare[:length], err
	}
	if length > 0 {
		from = io.LimitReader(from, length)
	}
	body := bytes.NewBuffer(spare[:0])
	count, err := body.ReadFrom(from)
	if err == nil && count < length {
		err = io.ErrUnexpectedEOF
	}
	return body.Bytes(), err
}

// A connection records what the transport does not report.
type connection struct {
	net.Conn
	socket      net.Conn // This is below TLS.
	address     string
	certificate string // The client presented this.
	readError   atomic.Pointer[error]
}

func (c *connection) Read(into []byte) (int, error) {
	count, err := c.Conn.Read(into)
	if err != nil && !errors.Is(err, net.ErrClosed) {
		kept := err
		c.readError.Store(&kept)
	}
	return count, err
}

// Close skips the TLS shutdown alert, which could block on a member that does not read.
func (c *connection) Close() error { return c.socket.Close() }

// causeOf prefers the network's error to the transport's, which may have kept only its text. The connection may
// be nil.
func (c *connection) causeOf(err error) error {
	if c != nil && c.readError.Load() != nil {
		return *c.readError.Load()
	}
	return err
}
