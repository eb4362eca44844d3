package gavel

import (
	"bufio"
	"bytes"
	"context"
	"crypto/tls"
	"errors"
	"io"
	"net"
	"net/http"
	"net/url"
	"os"
	"sync"
	"time"
)

// A connection carries one request at a time. An http.Transport is unsuitable: it retries requests invisibly,
// so a release could mistake its own first attempt for a loss, and it keeps goroutines running.
type connection struct {
	conn        net.Conn
	reader      *bufio.Reader
	host        string
	idleSince   time.Time
	certificate string // The client presented this.
}

func connect(ctx context.Context, to endpoint, files *tlsFiles, limit time.Duration) (*connection, error) {
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	network, host, dial := "tcp", to.address, (&net.Dialer{}).DialContext
	var certificate string
	switch to.scheme {
	case "unix":
		network, host = "unix", to.host
	case "https":
		config, pair, err := files.config(to.host)
		if err != nil {
			return nil, err
		}
		dial, certificate = (&tls.Dialer{Config: config}).DialContext, leafOf(pair)
	}
	conn, err := dial(ctx, network, to.address)
	if err != nil {
		return nil, err
	}
	return &connection{conn: conn, reader: bufio.NewReader(conn), host: host, certificate: certificate}, nil
}

// close skips the TLS shutdown alert, which could block on a member that does not read.
func (c *connection) close() {
	if secured, ok := c.conn.(*tls.Conn); ok {
		secured.NetConn().Close()
	} else {
		c.conn.Close()
	}
}

// seemsOpen probes an idle connection. A request on one that the member has closed would count as possibly
// executed.
func (c *connection) seemsOpen() bool {
	if c.conn.SetDeadline(time.Now().Add(time.Millisecond)) != nil {
		return false
	}
	_, err := c.reader.Peek(1)
	return errors.Is(err, os.ErrDeadlineExceeded)
}

// exchange sends a request and reads its response. It also reports whether the connection can be reused.
func (c *connection) exchange(ctx context.Context, r *request, end time.Time) (_ *response, isReusable bool, _ error) {
	done, wasClosed := make(chan struct{}), make(chan bool)
	go func() {
		select {
		case <-done:
			wasClosed <- false
			return
		case <-ctx.Done():
		case <-r.interrupt:
		}
		c.close()
		wasClosed <- true
	}()
	defer func() {
		close(done)
		isReusable = !<-wasClosed && isReusable
	}()

	limit := r.silence
	if limit == 0 {
		limit = time.Until(end)
	}
	r.identity.certificate = c.certificate
	if err := c.conn.SetDeadline(end); err != nil {
		return nil, false, err
	}
	// Opaque leaves the target unchanged, so the member validates a name such as a/../b.
	sent := &http.Request{Method: r.method, URL: &url.URL{Opaque: r.target}, Host: c.host, Header: r.header}
	if len(r.body) > 0 {
		sent.Body, sent.ContentLength = io.NopCloser(bytes.NewReader(r.body)), int64(len(r.body))
	}
	r.timesSent++
	began := time.Now()
	// A member may reject a body before all of it is written, so the response is read in any case.
	isWritten := sent.Write(c.conn) == nil
	received, err := http.ReadResponse(c.reader, sent)
	if err != nil {
		return nil, false, err
	}
	body, err := io.ReadAll(&idleTimeoutReader{received.Body, c.conn, limit})
	if err != nil {
		return nil, false, err
	}
	r.took = time.Since(began)
	return &response{received.StatusCode, received.Header, body}, isWritten && !received.Close, nil
}

// An idleTimeoutReader limits the time between two reads, so a response is read to its end however slow the
// network is.
type idleTimeoutReader struct {
	body  io.Reader
	conn  net.Conn
	limit time.Duration
}

func (p *idleTimeoutReader) Read(into []byte) (int, error) {
	_ = p.conn.SetDeadline(time.Now().Add(p.limit)) // If this fails, the read fails too.
	return p.body.Read(into)
}

// A pool keeps idle connections by the index of their endpoint.
type pool struct {
	mutex sync.Mutex
	idle  map[int][]*connection
}

func (p *pool) take(at int) *connection {
	p.mutex.Lock()
	defer p.mutex.Unlock()
	for len(p.idle[at]) > 0 {
		last := len(p.idle[at]) - 1
		c := p.idle[at][last]
		p.idle[at] = p.idle[at][:last]
		if time.Since(c.idleSince) < longestWait {
			return c
		}
		c.close()
	}
	return nil
}

func (p *pool) keep(at int, c *connection) {
	p.mutex.Lock()
	defer p.mutex.Unlock()
	if len(p.idle[at]) >= 8 {
		c.close()
		return
	}
	if p.idle == nil {
		p.idle = map[int][]*connection{}
	}
	c.idleSince = time.Now()
	p.idle[at] = append(p.idle[at], c)
}

// drop closes the idle connections to a member after one has broken. They are probably dead too, and each would
// cost an attempt.
func (p *pool) drop(at int) {
	p.mutex.Lock()
	defer p.mutex.Unlock()
	for _, c := range p.idle[at] {
		c.close()
	}
	delete(p.idle, at)
}

func (p *pool) close() {
	p.mutex.Lock()
	defer p.mutex.Unlock()
	for _, ofOne := range p.idle {
		for _, c := range ofOne {
			c.close()
		}
	}
	p.idle = nil
}
