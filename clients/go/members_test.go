package gavel

import (
	"context"
	"errors"
	"io"
	"net/http"
	"testing"
	"time"
)

func TestAnAnswerThatTricklesOutlastsTheLimitOfAnAttempt(t *testing.T) {
	m := newMock(t)
	m.on("GET /slow", func(w http.ResponseWriter, _ *http.Request) {
		for i := 0; i < 15; i++ {
			io.WriteString(w, "x")
			w.(http.Flusher).Flush()
			time.Sleep(100 * time.Millisecond)
		}
	})
	got, err := m.members.attempt(background, newRequest("GET", "/slow"), time.Second)
	if err != nil || len(got.body) != 15 {
		t.Fatal(got, err)
	}
}

func TestAnExpiredContextNamesAMisconfiguration(t *testing.T) {
	m := newMock(t)
	m.on("GET /v1/config/k", func(w http.ResponseWriter, _ *http.Request) { w.Header().Del("Gavel-Revision") }, hangs)
	ctx, cancel := context.WithTimeout(background, time.Second)
	defer cancel()
	if _, err := m.Get(ctx, "k"); !errors.Is(err, context.DeadlineExceeded) || asError(err).Code != "http-200" {
		t.Fatal(err)
	}
}

func TestAPollerRaisesItsLimitOfSilenceForASlowLink(t *testing.T) {
	m := newMock(t)
	m.on("GET /slow", func(http.ResponseWriter, *http.Request) { time.Sleep(150 * time.Millisecond) })
	p := m.newPoller(filter{name: ""}, func(error, time.Duration) {})
	p.silence = 50 * time.Millisecond
	ctx, cancel := context.WithTimeout(background, 10*time.Second)
	defer cancel()
	if _, err := p.get(ctx, "/slow"); err != nil {
		t.Fatal(err)
	}
}
