package gavel

import (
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
