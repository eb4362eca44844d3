package gavel

import (
	"net"
	"net/url"
	"os"
	"strings"
)

const ownSocket = "/run/gavel/gaveld.sock"

type endpoint struct {
	text    string
	scheme  string
	host    string
	address string // This is HOST:PORT, or the path of a Unix socket.
}

func endpointsOf(texts []string, hasTLS bool, getenv func(string) string) ([]endpoint, error) {
	if texts == nil {
		if getenv("GAVEL_CLUSTER") != "" {
			return nil, badArgument("client libraries do not support GAVEL_CLUSTER: pass the endpoints")
		}
		own := "127.0.0.1"
		if !hasTLS && exists(ownSocket) {
			own = "unix:" + ownSocket
		}
		texts = strings.Split(either(getenv("GAVEL_ENDPOINTS"), own), ",")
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
	u, err := url.Parse(whole)
	if err != nil || u.Scheme != "http" && u.Scheme != "https" || u.Hostname() == "" || strings.Trim(u.Path, "/") != "" {
		return endpoint{}, badArgument("invalid endpoint %q: expected http://HOST:PORT or unix:/PATH", text)
	}
	host := strings.ToLower(u.Hostname())
	return endpoint{text, u.Scheme, host, net.JoinHostPort(host, either(u.Port(), "7400"))}, nil
}

func (e endpoint) isPrivate() bool {
	return e.scheme != "http" || e.host == "localhost" || net.ParseIP(e.host).IsLoopback()
}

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
