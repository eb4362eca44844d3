package gavel

import (
	"io"
	"log"
	"net/http"
	"net/http/httptest"
	"sync"
	"sync/atomic"
	"testing"
	"time"
)

// A mock is a member that grants every lock. Real members are for tests/e2e/clients.
type mock struct {
	*Client
	slept atomic.Int64

	mutex    sync.Mutex
	handlers map[string]http.HandlerFunc // By method and path.
	asked    map[string]int
}

const (
	closing   = "DELETE /v1/sessions/s1"
	granting  = "PUT /v1/locks/deploy"
	releasing = "DELETE /v1/locks/deploy"
)

func says(status int, body string) http.HandlerFunc {
	return func(w http.ResponseWriter, _ *http.Request) {
		w.WriteHeader(status)
		io.WriteString(w, body)
	}
}

func breaksOff(http.ResponseWriter, *http.Request) { panic(http.ErrAbortHandler) }

func newMock(t *testing.T) *mock {
	for _, name := range []string{"GAVEL_TOKEN_FILE", "GAVEL_CA", "GAVEL_CERT"} {
		t.Setenv(name, "")
	}
	m := &mock{asked: map[string]int{}, handlers: map[string]http.HandlerFunc{
		"POST /v1/sessions":              says(201, `{"id":"s1"}`),
		"POST /v1/sessions/s1/keepalive": says(200, `{}`),
		granting:                         says(201, `{"token":7,"session":"s1"}`),
		releasing:                        says(200, `{}`),
		closing:                          says(204, ""),
	}}
	server := httptest.NewServer(m)
	t.Cleanup(server.Close)
	client, err := New(Settings{Endpoints: []string{server.URL}, Log: log.New(io.Discard, "", 0),
		Clock: func() time.Duration { return time.Duration(m.slept.Load()) }})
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
	m.asked[route]++
	handler := m.handlers[route]
	m.mutex.Unlock()
	if handler == nil {
		handler = says(404, `{"code":"not-found"}`)
	}
	io.Copy(io.Discard, r.Body)
	w.Header().Set("Gavel-Revision", "7")
	handler(w, r)
}

// on lets the handlers answer in turn, and the last one from then on.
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
	return m.asked[route]
}

func (m *mock) sleepThroughTheLease() { m.slept.Add(int64(defaultTTL)) }
