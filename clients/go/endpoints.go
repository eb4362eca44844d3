package gavel

import (
	"net"
	"net/url"
	"os"
	"regexp"
	"strings"
)

const ownSocket = "/run/gavel/gaveld.sock"

// The zone of an IPv6 address follows "%" or "%25". It selects an interface, and is never sent.
var zoneForm = regexp.MustCompile(`%(?:25)?([\w.~-]+)\]`)

type endpoint struct {
	text    string
	scheme  string
	host    string // This has no zone.
	address string // This is HOST:PORT, or the path of a Unix socket.
}

func endpointsOf(texts []string, hasTLS bool, env *environment) ([]endpoint, error) {
	if texts == nil {
		if env.get("GAVEL_CLUSTER") != "" {
			return nil, badArgument("client libraries do not support GAVEL_CLUSTER: pass the endpoints")
		}
		own := "127.0.0.1"
		if !hasTLS && exists(ownSocket) {
			own = "unix:" + ownSocket
		}
		texts = strings.Split(either(env.get("GAVEL_ENDPOINTS"), own), ",")
	}
	var endpoints []endpoint
	for _, text := range texts {
		if text = strings.TrimSpace(text); text == "" {
			continue
		}
		parsed, err := parseEndpoint(text, hasTLS)
		if err != nil {
			return nil, err
		}
		endpoints = append(endpoints, parsed)
	}
	if endpoints == nil {
		return nil, badArgument("no endpoints were given")
	}
	return endpoints, nil
}

func parseEndpoint(text string, hasTLS bool) (endpoint, error) {
	if strings.HasPrefix(strings.ToLower(text), "unix:/") {
		return endpoint{text, "unix", "localhost", "/" + strings.TrimLeft(text[len("unix:"):], "/")}, nil
	}
	whole := text
	if !strings.Contains(text, "://") {
		whole = "http://" + text
		if hasTLS {
			whole = "https://" + text
		}
	}
	u, err := url.Parse(zoneForm.ReplaceAllString(whole, "]"))
	if err != nil || u.Scheme != "http" && u.Scheme != "https" || u.Hostname() == "" || strings.Trim(u.Path, "/") != "" {
		return endpoint{}, badArgument("invalid endpoint %q: expected http://HOST:PORT or unix:/PATH", text)
	}
	host := strings.ToLower(u.Hostname())
	dialled := host
	if zone := zoneForm.FindStringSubmatch(whole); zone != nil {
		dialled += "%" + zone[1]
	}
	return endpoint{text, u.Scheme, host, net.JoinHostPort(dialled, either(u.Port(), "7400"))}, nil
}

func (e endpoint) isLocal() bool { return e.host == "localhost" || net.ParseIP(e.host).IsLoopback() }

func (e endpoint) isPrivate() bool { return e.scheme == "https" || e.isLocal() }

func either(first, second string) string {
	if first != "" {
		return first
	}
	return second
}

func exists(path string) bool {
	_, err := os.Stat(path)
	return err == nil
}
