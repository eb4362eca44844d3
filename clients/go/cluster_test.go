package gavel

import (
	"context"
	"errors"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"sync/atomic"
	"testing"
	"time"
)

func newTestClient(t *testing.T, settings Settings, options ...ClientOption) *Client {
	client, err := NewWithOptions(settings, append(options, IgnoreEnvironment())...)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(client.Close)
	return client
}

// memberOf starts a server that responds as a member of that cluster.
func memberOf(t *testing.T, fingerprint string, handler http.HandlerFunc) *httptest.Server {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Gavel-Revision", "7")
		w.Header().Set("Gavel-Cluster", fingerprint)
		handler(w, r)
	}))
	t.Cleanup(server.Close)
	return server
}

func TestAnInterimResponseIsSkipped(t *testing.T) {
	member := memberOf(t, "0000000a", func(w http.ResponseWriter, r *http.Request) {
		w.WriteHeader(http.StatusEarlyHints)
		io.WriteString(w, r.URL.Path)
	})
	client := newTestClient(t, Settings{Endpoints: []string{member.URL}})
	for _, path := range []string{"/a", "/b", "/c"} {
		if got, err := client.members.attempt(background, newRequest("GET", path), usualAttempt); err != nil || string(got.body) != path {
			t.Fatal(path, got, err)
		}
	}
}

// Leaving would mark the member as failed at each keep-alive, and a waiter might then try only dead members.
func TestAClientStaysWithAMemberThatDeniesItAndHidesTheLeader(t *testing.T) {
	denies := memberOf(t, "0000000a", func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Gavel-Leader", "none")
		w.WriteHeader(http.StatusUnauthorized)
	})
	client := newTestClient(t, Settings{Endpoints: []string{denies.URL, memberOf(t, "0000000a", aborts).URL}})
	for attempt := 1; attempt <= 2; attempt++ {
		if _, err := client.members.attempt(background, newRequest("GET", "/a"), usualAttempt); asError(err).Status != 401 {
			t.Fatal(attempt, err)
		}
	}
}

func TestARequestCountsAsSentOnlyWithAConnection(t *testing.T) {
	member := memberOf(t, "0000000a", aborts)
	client := newTestClient(t, Settings{Endpoints: []string{member.URL}})
	for _, want := range []int{1, 0} {
		r := newRequest("DELETE", "/a")
		if _, err := client.members.attempt(background, r, usualAttempt); rankOf(err) != rankBrokenLink || r.timesSent != want {
			t.Errorf("got %v after %d sends, want %d", err, r.timesSent, want)
		}
		member.Close()
	}
}

func TestOnlySafeAdvertisedEndpointsAreKept(t *testing.T) {
	const advertised = "t1 http://a.invalid:1 https://b.invalid:1 http://127.0.0.1:1 https://localhost:1 unix:/socket"
	for _, each := range []struct {
		configured, tokenFile string
		want                  []string
	}{
		{"http://a.invalid:1", "", []string{"https://b.invalid:1"}},
		{"https://c.invalid:1", "", []string{"https://b.invalid:1"}},
		{"unix:/own", "token", []string{"https://b.invalid:1", "http://127.0.0.1:1", "https://localhost:1"}},
	} {
		c := newTestClient(t, Settings{Endpoints: []string{each.configured}, TokenFile: each.tokenFile}).members
		for _, list := range []string{"t0 https://removed.invalid:1", advertised} {
			c.learn(c.configured[0], &response{header: http.Header{"Gavel-Cluster": {"0000000a"}, "Gavel-Endpoints": {list}}})
		}
		var got []string
		for _, link := range c.all() {
			got = append(got, link.text)
		}
		if !reflect.DeepEqual(got, append([]string{each.configured}, each.want...)) {
			t.Errorf("%s: got %v", each.configured, got)
		}
	}
}

func TestAnAdvertisedAddressOfAnotherClusterGetsNoToken(t *testing.T) {
	var probes atomic.Int32
	stranger := memberOf(t, "0000000b", func(_ http.ResponseWriter, r *http.Request) {
		if probes.Add(1); r.URL.Path != "/livez" || r.Header.Get("Authorization") != "" {
			t.Error(r.URL, r.Header)
		}
	})
	successor := memberOf(t, "0000000a", responds(200, ""))
	removed := memberOf(t, "0000000a", func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Gavel-Endpoints", "t1 "+stranger.URL+" "+successor.URL)
		responds(503, `{"code":"no-leader"}`)(w, r)
	})
	file := filepath.Join(t.TempDir(), "token")
	os.WriteFile(file, []byte("secret"), 0o600)
	client := newTestClient(t, Settings{Endpoints: []string{removed.URL}, TokenFile: file})
	if _, err := client.members.call(background, newRequest("GET", "/a"), usualPatience, usualAttempt); err != nil || probes.Load() != 1 {
		t.Fatal(err, probes.Load())
	}
}

func TestOptionsSetTheFingerprintAndTurnDiscoveryOff(t *testing.T) {
	member := memberOf(t, "0000000b", func(w http.ResponseWriter, r *http.Request) {
		if r.Header.Get("If-Cluster") != "0000000a" || r.Header.Get("Known-Endpoints") != "" {
			t.Error(r.Header)
		}
		responds(421, `{"code":"wrong-cluster"}`)(w, r)
	})
	client := newTestClient(t, Settings{Endpoints: []string{member.URL}}, ClusterFingerprint("0000000A"), Discover(false))
	_, err := client.members.attempt(background, newRequest("GET", "/a"), usualAttempt)
	if !errors.Is(err, ErrUnavailable) || asError(err).Code != "wrong-cluster" || client.members.revision.Load() != 0 {
		t.Fatal(err)
	}
}

func TestAQueuedRequestThatIsRenewedStaysWithTheConfiguredEndpoint(t *testing.T) {
	other := memberOf(t, "0000000a", func(_ http.ResponseWriter, r *http.Request) { t.Error(r.URL) })
	proxy := memberOf(t, "0000000a", func(w http.ResponseWriter, r *http.Request) {
		if w.Header().Set("Gavel-Endpoints", "t1 "+other.URL); r.Method == "PUT" {
			hangs(w, r)
		}
	})
	client := newTestClient(t, Settings{Endpoints: []string{proxy.URL}})
	queued := newRequest("PUT", "/a")
	queued.isQueued = true
	client.members.attempt(background, newRequest("GET", "/a"), usualAttempt)
	client.members.attempt(background, queued, time.Second)
	if _, err := client.members.attempt(background, newRequest("GET", "/a"), usualAttempt); err != nil {
		t.Fatal(err)
	}
}

func TestAFrozenAddressOfANameGoesLast(t *testing.T) {
	member := memberOf(t, "0000000a", responds(200, ""))
	_, port, _ := net.SplitHostPort(member.Listener.Addr().String())
	frozen, err := net.Listen("tcp", "127.0.0.2:"+port)
	if err != nil {
		t.Fatal(err)
	}
	defer frozen.Close()
	client := newTestClient(t, Settings{Endpoints: []string{"members.invalid:" + port}})
	client.members.configured[0].dialer.resolve = func(context.Context, string) ([]string, error) {
		return []string{"127.0.0.2", "127.0.0.1"}, nil
	}
	if _, err := client.members.attempt(background, newRequest("GET", "/a"), time.Second); !asError(err).isSilence() {
		t.Fatal(err)
	}
	if _, err := client.members.attempt(background, newRequest("GET", "/a"), usualAttempt); err != nil {
		t.Fatal(err)
	}
}

func TestAnEmptyVariableIsAnErrorUnlessAnOptionOverridesIt(t *testing.T) {
	t.Setenv("GAVEL_ENDPOINTS", " ,")
	if _, err := New(Settings{}); err == nil || !strings.Contains(err.Error(), "GAVEL_ENDPOINTS") {
		t.Error(err)
	}
	if _, err := New(Settings{Endpoints: []string{"a.invalid"}}); err != nil {
		t.Error(err)
	}
}
