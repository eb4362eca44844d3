package gavel

import (
	"io"
	"log"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"
)

// A mock is a member that grants every lock. The tests in tests/e2e/clients use real members.
type mock struct {
	*Client
	slept    atomic.Int64
	warnings lockedBuffer

	mutex    sync.Mutex
	handlers map[string]http.HandlerFunc // The key is the method and the path.
	counts   map[string]int
}

const (
	closing   = "DELETE /v1/sessions/s1"
	granting  = "PUT /v1/locks/deploy"
	releasing = "DELETE /v1/locks/deploy"
)

func responds(status int, body string) http.HandlerFunc {
	return func(w http.ResponseWriter, _ *http.Request) {
		w.WriteHeader(status)
		io.WriteString(w, body)
	}
}

func aborts(http.ResponseWriter, *http.Request) { panic(http.ErrAbortHandler) }

func hangs(_ http.ResponseWriter, r *http.Request) { <-r.Context().Done() }

func newMock(t *testing.T) *mock {
	m := &mock{counts: map[string]int{}, handlers: map[string]http.HandlerFunc{
		"POST /v1/sessions":              responds(201, `{"id":"s1"}`),
		"POST /v1/sessions/s1/keepalive": responds(200, `{}`),
		granting:                         responds(201, `{"token":7,"session":"s1"}`),
		releasing:                        responds(200, `{}`),
		closing:                          responds(204, ""),
	}}
	server := httptest.NewServer(m)
	t.Cleanup(server.Close)
	client, err := NewWithOptions(Settings{Endpoints: []string{server.URL}, Log: log.New(&m.warnings, "", 0),
		Clock: func() time.Duration { return time.Duration(m.slept.Load()) }}, IgnoreEnvironment())
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(client.Close)
	m.Client = client
	return m
}

func (m *mock) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	route := r.Method + " " + r.URL.Path
	m.mutex.Lock()
	m.counts[route]++
	handler := m.handlers[route]
	m.mutex.Unlock()
	if handler == nil {
		handler = responds(404, `{"code":"not-found"}`)
	}
	io.Copy(io.Discard, r.Body)
	w.Header().Set("Gavel-Revision", "7")
	handler(w, r)
}

// on installs handlers that respond in order. The last one serves all further requests.
func (m *mock) on(route string, handlers ...http.HandlerFunc) {
	var turn atomic.Int32
	m.mutex.Lock()
	defer m.mutex.Unlock()
	m.handlers[route] = func(w http.ResponseWriter, r *http.Request) {
		at := int(turn.Add(1)) - 1
		if at >= len(handlers) {
			at = len(handlers) - 1
		}
		handlers[at](w, r)
	}
}

func (m *mock) times(route string) int {
	m.mutex.Lock()
	defer m.mutex.Unlock()
	return m.counts[route]
}

func (m *mock) sleepThroughTheLease() { m.slept.Add(int64(defaultTTL)) }

type lockedBuffer struct {
	mutex sync.Mutex
	text  strings.Builder
}

func (b *lockedBuffer) Write(line []byte) (int, error) {
	b.mutex.Lock()
	defer b.mutex.Unlock()
	return b.text.Write(line)
}

func (b *lockedBuffer) has(words string) bool {
	b.mutex.Lock()
	defer b.mutex.Unlock()
	return strings.Contains(b.text.String(), words)
}
