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
	"sync/atomic"
	"time"
)

const mostIdleConnections = 1024

// A link has the connections to one endpoint. All requests of a client share it.
type link struct {
	endpoint
	isAdvertised bool
	dialer       dialer
	transport    *http.Transport
	isVerified   atomic.Bool // The advertised endpoint has shown the cluster's fingerprint.
	failedAt     time.Time   // The cluster's mutex guards this.
}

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

// exchange sends a request with these headers, and reads its response. The limit applies to the wait for the
// response and to each pause within it, so a body is read to its end however slow the network is.
func (l *link) exchange(ctx context.Context, r *request, header http.Header, limit time.Duration) (*response, error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	var isLate atomic.Bool
	watchdog := time.AfterFunc(limit, func() {
		isLate.Store(true)
		cancel()
	})
	defer watchdog.Stop()
	if r.interrupt != nil {
		go cancelOn(ctx, r.interrupt, cancel)
	}

	var began time.Time
	r.connection.Store(nil)
	traced := httptrace.WithClientTrace(context.WithValue(ctx, connectLimitKey{}, longer(usualSilence, r.silence)),
		// The transport may repeat a request on another connection. Each one counts as a possible execution.
		&httptrace.ClientTrace{GotConn: func(got httptrace.GotConnInfo) {
			c := got.Conn.(*connection)
			r.connection.Store(c)
			r.identity.certificate, began = c.certificate, time.Now()
			r.timesSent++
		}})
	received, err := l.transport.RoundTrip(l.httpRequest(r, header).WithContext(traced))
	var body []byte
	if err == nil {
		defer received.Body.Close()
		if r.silence != 0 {
			limit = r.silence
		}
		body, err = io.ReadAll(idleTimeoutReader{received.Body, watchdog, limit})
	}
	switch {
	case err == nil:
		r.took = time.Since(began)
		return &response{received.StatusCode, received.Header, body}, nil
	case isLate.Load():
		return nil, os.ErrDeadlineExceeded
	case errors.Is(err, context.Canceled):
		return nil, net.ErrClosed
	}
	return nil, r.connection.Load().causeOf(err)
}

func (l *link) httpRequest(r *request, header http.Header) *http.Request {
	host := l.address
	if l.scheme == "unix" {
		host = l.host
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

// An idleTimeoutReader restarts the watchdog before each read.
type idleTimeoutReader struct {
	body     io.Reader
	watchdog *time.Timer
	limit    time.Duration
}

func (p idleTimeoutReader) Read(into []byte) (int, error) {
	p.watchdog.Reset(p.limit)
	return p.body.Read(into)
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
