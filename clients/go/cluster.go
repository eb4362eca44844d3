package gavel

import (
	"context"
	"regexp"
	"strings"
	"sync"
	"sync/atomic"
	"time"
)

var fingerprintForm = regexp.MustCompile(`^[0-9a-f]{8}$`)

// A cluster is what a client knows about the identity and the addresses of its cluster. All calls, keep-alives
// and watches of the client share it.
type cluster struct {
	files      *credentials
	signIn     *signIn // This is nil without a JWT file.
	configured []*link
	discovers  bool
	working    atomic.Pointer[link] // A member has most recently served a request over this link.

	mutex       sync.Mutex
	fingerprint string // This is empty until a member has sent one.
	tag         string // This identifies the advertised list.
	size        int    // This is the length of the advertised list.
	links       []*link
}

func newCluster(settings Settings, config clientConfig) (*cluster, error) {
	env := &config.environment
	files, err := credentialsOf(settings, config.jwtFile, env)
	if err != nil {
		return nil, err
	}
	endpoints, err := endpointsOf(settings.Endpoints, files.tls.ca != "" || files.tls.cert != "", env)
	c := &cluster{files: files, tag: "0", fingerprint: strings.ToLower(env.or(config.fingerprint, "GAVEL_CLUSTER_FINGERPRINT"))}
	if config.discovers != nil {
		c.discovers = *config.discovers
	} else {
		c.discovers = env.flag("GAVEL_DISCOVER", true)
	}
	switch {
	case env.err != nil:
		return nil, env.err
	case err != nil:
		return nil, err
	case c.fingerprint != "" && !fingerprintForm.MatchString(c.fingerprint):
		return nil, badArgument("ClusterFingerprint or GAVEL_CLUSTER_FINGERPRINT must be 8 hexadecimal digits, not %q", c.fingerprint)
	}
	for _, each := range endpoints {
		if files.hasToken() && !each.isPrivate() {
			return nil, badArgument("an access token requires an https://, unix: or loopback endpoint")
		}
		c.configured = append(c.configured, newLink(each, &files.tls, false))
	}
	c.links = c.configured
	c.working.Store(c.configured[0])
	return c, nil
}

// all returns the configured links, and then the advertised ones.
func (c *cluster) all() []*link {
	c.mutex.Lock()
	defer c.mutex.Unlock()
	return c.links
}

func (c *cluster) closeIdle() {
	for _, each := range c.all() {
		each.transport.CloseIdleConnections()
	}
}

// shareOf divides the patience so that each member gets one attempt.
func (c *cluster) shareOf(patience time.Duration) time.Duration {
	c.mutex.Lock()
	defer c.mutex.Unlock()
	if c.size > len(c.configured) {
		return patience / time.Duration(c.size)
	}
	return patience / time.Duration(len(c.configured))
}

// next records the failure of a link, which may be nil, and returns the one whose last failure is the oldest.
func (c *cluster) next(failed *link, mayFallBack bool) *link {
	c.mutex.Lock()
	defer c.mutex.Unlock()
	if failed != nil {
		failed.failedAt = time.Now()
	}
	candidates := c.configured
	if mayFallBack {
		candidates = c.links
	}
	best := candidates[0]
	for _, each := range candidates {
		if each.failedAt.Before(best.failedAt) {
			best = each
		}
	}
	return best
}

func (c *cluster) identity() (fingerprint, tag string) {
	c.mutex.Lock()
	defer c.mutex.Unlock()
	return c.fingerprint, c.tag
}

// isSameAs reports whether two clients are known to use the same cluster.
func (c *cluster) isSameAs(other *cluster) bool {
	own, _ := c.identity()
	theirs, _ := other.identity()
	return c == other || own != "" && own == theirs
}

// exchange sends a request over a link, and returns a response only if it is not from another cluster.
func (c *cluster) exchange(ctx context.Context, to *link, r *request, limit time.Duration) (*response, error) {
	fingerprint, tag := c.identity()
	if to.isUnverified() {
		r.connection.Store(nil)
		got, err := to.exchange(ctx, newRequest("GET", "/livez"), envelope{}, shorter(limit, usualSilence))
		if err != nil {
			return nil, err
		}
		if got.fingerprint() != fingerprint {
			return nil, failure(ErrUnavailable, "unreachable", "%s is advertised, but is no member of cluster %s", to.text, fingerprint)
		}
		to.isVerified.Store(true)
	}
	e := envelope{token: r.token, fingerprint: fingerprint}
	if c.discovers {
		e.endpointsTag = tag
	}
	got, err := to.send(ctx, r, e, limit)
	if err != nil {
		return nil, err
	}
	if got.isRejection() {
		r.rejections++
	}
	if err := c.learn(to, got); err != nil {
		return nil, err
	}
	return got, nil
}

// learn takes the fingerprint and the advertised endpoints from a response. Members before 0.4.0 send neither.
func (c *cluster) learn(from *link, got *response) error {
	theirs := got.fingerprint()
	if theirs == "" {
		return nil
	}
	c.mutex.Lock()
	defer c.mutex.Unlock()
	if c.fingerprint = either(c.fingerprint, theirs); c.fingerprint != theirs {
		return failure(ErrUnavailable, "wrong-cluster", "%s belongs to cluster %s, but this client uses cluster %s; "+
			"check the endpoints, or restart the client if the cluster was bootstrapped again", from.text, theirs, c.fingerprint)
	}
	list := strings.Fields(got.header.Get("Gavel-Endpoints"))
	if !c.discovers || len(list) == 0 {
		return nil
	}
	links := append([]*link(nil), c.configured...)
	for _, text := range list[1:] {
		to, err := parseEndpoint(text, false)
		if err != nil || !c.mayFallBackTo(to) || linkTo(to, links) != nil {
			continue
		}
		known := linkTo(to, c.links)
		if known == nil {
			known = newLink(to, &c.files.tls, true)
		}
		links = append(links, known)
	}
	c.tag, c.size, c.links = list[0], len(list)-1, links
	return nil
}

// mayFallBackTo reports whether an advertised endpoint is as safe as the configured ones.
func (c *cluster) mayFallBackTo(to endpoint) bool {
	hasLocal := false
	for _, each := range c.configured {
		if each.scheme == "https" && to.scheme != "https" {
			return false
		}
		hasLocal = hasLocal || each.isLocal()
	}
	return to.scheme != "unix" && (hasLocal || !to.isLocal()) && (to.isPrivate() || !c.files.hasToken())
}

func linkTo(to endpoint, links []*link) *link {
	for _, each := range links {
		if each.scheme == to.scheme && each.address == to.address {
			return each
		}
	}
	return nil
}
