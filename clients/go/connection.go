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

// A connection carries one request at a time. An http.Transport would not do: it repeats requests
// unseen, so a release could take its own first try for a loss, and it keeps goroutines running.
type connection struct {
	conn      net.Conn
	reader    *bufio.Reader
	host      string
	idleSince time.Time
}

func connect(ctx context.Context, to endpoint, files credentials, limit time.Duration) (*connection, error) {
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	network, host, dial := "tcp", to.address, (&net.Dialer{}).DialContext
	switch to.scheme {
	case "unix":
		network, host = "unix", to.host
	case "https":
		config, err := files.tls(to.host)
		if err != nil {
			return nil, &Error{Code: "bad-file", Detail: err.Error(), cause: err}
		}
		dial = (&tls.Dialer{Config: config}).DialContext
	}
	conn, err := dial(ctx, network, to.address)
	if err != nil {
		return nil, err
	}
	return &connection{conn: conn, reader: bufio.NewReader(conn), host: host}, nil
}

// close skips the farewell of TLS, which could wait for a member that reads nothing.
func (c *connection) close() {
	if secured, ok := c.conn.(*tls.Conn); ok {
		secured.NetConn().Close()
	} else {
		c.conn.Close()
	}
}

// seemsOpen is for an idle one. A request into one that the member has closed would count as maybe done.
func (c *connection) seemsOpen() bool {
	if c.conn.SetDeadline(time.Now().Add(time.Millisecond)) != nil {
		return false
	}
	_, err := c.reader.Peek(1)
	return errors.Is(err, os.ErrDeadlineExceeded)
}

// exchange also tells whether the connection is fit for another request.
func (c *connection) exchange(ctx context.Context, r *request, end time.Time) (_ *answer, isFit bool, _ error) {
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
		isFit = !<-wasClosed && isFit
	}()

	limit := time.Until(end)
	if err := c.conn.SetDeadline(end); err != nil {
		return nil, false, err
	}
	// Opaque keeps the target as it is, so the member judges a name such as a/../b.
	sent := &http.Request{Method: r.method, URL: &url.URL{Opaque: r.target}, Host: c.host, Header: r.header}
	if len(r.body) > 0 {
		sent.Body, sent.ContentLength = io.NopCloser(bytes.NewReader(r.body)), int64(len(r.body))
	}
	r.timesSent++
	began := time.Now()
	// A member may refuse a body before all of it is written, so its answer is read in any case.
	isWritten := sent.Write(c.conn) == nil
	response, err := http.ReadResponse(c.reader, sent)
	if err != nil {
		return nil, false, err
	}
	body, err := io.ReadAll(&patientReader{response.Body, c.conn, limit})
	if err != nil {
		return nil, false, err
	}
	r.took = time.Since(began)
	return &answer{response.StatusCode, response.Header, body}, isWritten && !response.Close, nil
}

// A patientReader bounds the silence within an answer, which is read to its end however slow the line is.
type patientReader struct {
	body  io.Reader
	conn  net.Conn
	limit time.Duration
}

func (p *patientReader) Read(into []byte) (int, error) {
	_ = p.conn.SetDeadline(time.Now().Add(p.limit)) // It fails only where the read does, too.
	return p.body.Read(into)
}

// A pool keeps idle connections, by the number of their endpoint.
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

// drop is for a member whose connection broke: the others are likely dead too, and each would cost an attempt.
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
