package gavel

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"
)

type attemptResult struct {
	request *request
	body    string
	err     error
}

// attemptTogether makes one attempt for each path, all in one batch. Only the last one uses ctx.
func attemptTogether(t *testing.T, ctx context.Context, client *Client, paths ...string) map[string]chan attemptResult {
	b, results := &client.members.configured[0].batchers[callLane], map[string]chan attemptResult{}
	b.callers.Add(1)
	b.waking.Add(1) // The leader waits for this caller.
	for i, path := range paths {
		r, result, own := newBatchable(callLane, "PUT", path), make(chan attemptResult, 1), background
		if r.body, results[path] = []byte("body of "+path), result; i == len(paths)-1 {
			own = ctx
		}
		go func() {
			got, err := client.members.attempt(own, r, usualPatience)
			if err != nil {
				got = &response{}
			}
			result <- attemptResult{r, string(got.body), err}
		}()
	}
	await(t, "all have joined the batch", func() bool {
		b.mutex.Lock()
		defer b.mutex.Unlock()
		return b.gathering.Load() != nil && len(b.gathering.Load().parts) == len(paths)
	})
	b.recordAwake()
	return results
}

// echoParts responds to each part with its body, in reverse order, except to the path /hangs.
func echoParts(w http.ResponseWriter, r *http.Request) {
	var responses []string
	for in, index := bufio.NewReader(r.Body), 0; ; index++ {
		part, err := http.ReadRequest(in)
		if err != nil {
			break
		}
		body, _ := io.ReadAll(part.Body)
		if status := map[string]int{"/a": 200, "/b": 200, "/denied": 403}[part.URL.Path]; status != 0 {
			responses = append([]string{fmt.Sprintf("HTTP/1.1 %d X\r\nGavel-Part: %d\r\nGavel-Revision: 7\r\n"+
				"Content-Length: %d\r\n\r\n%s", status, index, len(body), body)}, responses...)
		}
	}
	io.WriteString(w, strings.Join(responses, ""))
	w.(http.Flusher).Flush()
}

func TestEachPartOfABatchHasItsOwnResultAndCancellation(t *testing.T) {
	hasEnded := make(chan struct{})
	member := memberOf(t, "0000000a", func(w http.ResponseWriter, r *http.Request) {
		echoParts(w, r)
		hangs(w, r)
		close(hasEnded)
	})
	ctx, cancel := context.WithCancel(background)
	defer cancel()
	results := attemptTogether(t, ctx, newTestClient(t, Settings{Endpoints: []string{member.URL}}), "/a", "/b", "/denied", "/hangs")
	for _, path := range []string{"/a", "/b"} {
		if got := <-results[path]; got.body != "body of "+path || got.request.timesSent != 1 {
			t.Error(got)
		}
	}
	if got := <-results["/denied"]; asError(got.err).Status != 403 || got.request.rejections != 1 {
		t.Error(got)
	}
	cancel()
	if got := <-results["/hangs"]; got.err != context.Canceled || got.request.timesSent != 1 {
		t.Error(got)
	}
	<-hasEnded
}

func TestTheUnansweredPartsOfAFailedBatchMayHaveBeenExecuted(t *testing.T) {
	for _, fails := range []http.HandlerFunc{aborts, responds(503, `{"code":"overloaded"}`), responds(200, "<html>"), echoParts} {
		client := newTestClient(t, Settings{Endpoints: []string{memberOf(t, "0000000a", fails).URL}})
		got := <-attemptTogether(t, background, client, "/a", "/hangs")["/hangs"]
		if !errors.Is(got.err, ErrUnavailable) || got.request.timesSent != 1 || got.request.rejections != 0 {
			t.Error(got.err, got.request.timesSent, got.request.rejections)
		}
	}
}

func TestAfterARejectedBatchRequestsAreSentSingly(t *testing.T) {
	var batches atomic.Int32
	member := memberOf(t, "0000000a", func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path == "/v1/batch" {
			batches.Add(1)
			w.WriteHeader(404)
		}
		io.Copy(w, r.Body)
	})
	client := newTestClient(t, Settings{Endpoints: []string{member.URL}})
	for path, result := range attemptTogether(t, background, client, "/a", "/b") {
		if got := <-result; got.body != "body of "+path || got.request.timesSent != 1 {
			t.Error(got)
		}
	}
	if shared, _ := client.members.configured[0].batchers[callLane].add(nil, envelope{}); shared != nil || batches.Load() != 1 {
		t.Fatal(shared, batches.Load())
	}
}
