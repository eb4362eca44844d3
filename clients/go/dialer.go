package gavel

import (
	"context"
	"crypto/tls"
	"net"
	"sort"
	"sync"
	"time"
)

// dialStagger is how long one address of a name is tried alone.
const dialStagger = 250 * time.Millisecond

// A dialer connects to one endpoint, whose name may have an address for each member. A net.Dialer would always
// begin with the first address, even if that member accepts connections and never responds.
type dialer struct {
	to      endpoint
	files   *tlsFiles
	resolve func(ctx context.Context, host string) ([]string, error)

	mutex    sync.Mutex
	failedAt map[string]time.Time
}

type dialResult struct {
	connection *connection
	err        error
}

// dial returns the first connection that is established, or else the first error.
func (d *dialer) dial(ctx context.Context) (net.Conn, error) {
	addresses, err := d.addresses(ctx)
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	results, returned := make(chan dialResult), make(chan struct{})
	defer close(returned)
	for started, failed := 0, 0; failed < len(addresses); {
		var next <-chan time.Time
		if started < len(addresses) {
			go d.race(ctx, addresses[started], results, returned)
			started, next = started+1, time.After(dialStagger)
		}
		select {
		case <-next:
			d.recordFailure(addresses[started-1])
		case result := <-results:
			if result.err == nil {
				return result.connection, nil
			}
			if failed++; err == nil {
				err = result.err
			}
		}
	}
	return nil, err
}

func (d *dialer) race(ctx context.Context, address string, results chan<- dialResult, returned <-chan struct{}) {
	c, err := d.connect(ctx, address)
	if err != nil && ctx.Err() == nil {
		d.recordFailure(address)
	}
	select {
	case results <- dialResult{c, err}:
	case <-returned:
		if err == nil {
			c.Close()
		}
	}
}

// addresses returns the address that failed most recently last.
func (d *dialer) addresses(ctx context.Context) ([]string, error) {
	if d.to.scheme == "unix" {
		return []string{d.to.address}, nil
	}
	name, port, _ := net.SplitHostPort(d.to.address)
	hosts, err := d.resolve(ctx, name)
	if err != nil {
		return nil, err
	}
	d.mutex.Lock()
	defer d.mutex.Unlock()
	addresses, failedAt := make([]string, len(hosts)), map[string]time.Time{}
	for i, host := range hosts {
		addresses[i] = net.JoinHostPort(host, port)
		failedAt[addresses[i]] = d.failedAt[addresses[i]]
	}
	d.failedAt = failedAt
	sort.SliceStable(addresses, func(a, b int) bool { return failedAt[addresses[a]].Before(failedAt[addresses[b]]) })
	return addresses, nil
}

func (d *dialer) recordFailure(address string) {
	d.mutex.Lock()
	defer d.mutex.Unlock()
	if _, isKnown := d.failedAt[address]; isKnown {
		d.failedAt[address] = time.Now()
	}
}

func (d *dialer) connect(ctx context.Context, address string) (*connection, error) {
	c, network := &connection{address: address}, "tcp"
	var config *tls.Config
	var err error
	switch d.to.scheme {
	case "unix":
		network = "unix"
	case "https":
		var pair *tls.Certificate
		if config, pair, err = d.files.config(d.to.host); err != nil {
			return nil, err
		}
		c.certificate = leafOf(pair)
	}
	if c.socket, err = (&net.Dialer{}).DialContext(ctx, network, address); err != nil {
		return nil, err
	}
	if c.Conn = c.socket; config != nil {
		secured := tls.Client(c.socket, config)
		if err := secured.HandshakeContext(ctx); err != nil {
			c.Close()
			return nil, err
		}
		c.Conn = secured
	}
	return c, nil
}
