package gavel

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/url"
	"strconv"
	"strings"
	"sync/atomic"
	"time"
	"unicode/utf8"
)

type object = map[string]any

type request struct {
	method, target string
	body           []byte
	header         fields
	token          string // This is the access token, if any.
	lane           lane
	interrupt      <-chan struct{} // This aborts the current attempt, as a broken connection would.
	timesSent      int
	rejections     int           // This many attempts certainly were not executed.
	failure        error         // This is the best error so far, in case the context ends the call.
	took           time.Duration // This is the duration of the attempt that got a response.
	identity       identity      // The latest attempt presented this.
	silence        time.Duration // If set, this limits connecting, and each pause within the response.
	isQueued       bool          // The response comes only when a lock is granted.
	isStream       bool          // The body of a 200 response is left open.
	isBulk         bool          // The body may be read into one that was recycled.
	failsFast      bool          // A 401 does not wait for renewed credentials, because the caller retries anyway.

	connection atomic.Pointer[connection] // The latest attempt got this, if any.
}

type response struct {
	status int
	header interface{ Get(name string) string }
	body   []byte
	stream *openBody // This replaces the body of a stream.
	// isOfBatch marks the failure of a whole batch, which does not say what became of the request.
	isOfBatch bool
}

type field struct{ name, value string }

// fields are the headers of a message. A few of them are much cheaper in a list than in an http.Header.
type fields []field

func (f fields) Get(name string) string {
	for _, each := range f {
		if len(each.name) == len(name) && (each.name == name || strings.EqualFold(each.name, name)) {
			return each.value
		}
	}
	return ""
}

func (f *fields) Set(name, value string) {
	for i := range *f {
		if (*f)[i].name == name {
			(*f)[i].value = value
			return
		}
	}
	*f = append(*f, field{name, value})
}

func newRequest(method, target string) *request { return &request{method: method, target: target} }

func newBulkRequest(target string) *request {
	return &request{method: "GET", target: target, header: fields{{"Prefer", "return=minimal"}}, isBulk: true}
}

// newBatchable returns a request that never waits, and may therefore share a batch with others of its lane.
func newBatchable(l lane, method, target string) *request {
	return &request{method: method, target: target, lane: l}
}

func withJSON(method, target string, document object) (*request, error) {
	body, err := json.Marshal(document)
	if err != nil {
		return nil, badArgument("%v", err)
	}
	r := newRequest(method, target)
	r.body = body
	r.header.Set("Content-Type", "application/json")
	return r, nil
}

// explain adds a misconfiguration to the error of an expired context, which alone would suggest a slow network.
func (r *request) explain(err error) error {
	if !errors.Is(err, context.DeadlineExceeded) || r.failure == nil || rankOf(r.failure) != rankMisconfigured {
		return err
	}
	return &Error{Code: asError(r.failure).Code, Detail: asError(r.failure).Detail, cause: err}
}

var unescaping = strings.NewReplacer("+", "%20", "%2F", "/")

// quote escapes a name for a path, a query or the Gavel-Lock header.
func quote(name string) string {
	for i := 0; i < len(name); i++ {
		if c := name[i]; !('a' <= c && c <= 'z' || 'A' <= c && c <= 'Z' || '-' <= c && c <= '9' || c == '_') {
			return unescaping.Replace(url.QueryEscape(name))
		}
	}
	return name
}

// checkName validates a name that is sent in JSON, whose encoder would turn invalid UTF-8 into another name.
func checkName(name string) error {
	if !utf8.ValidString(name) {
		return failure(nil, "bad-name", "%q is not valid UTF-8", name)
	}
	return nil
}

// revision returns the Gavel-Revision header, or 0 if there is none.
func (a *response) revision() int64 {
	revision, _ := strconv.ParseInt(a.header.Get("Gavel-Revision"), 10, 64)
	return revision
}

func (a *response) fingerprint() string { return a.header.Get("Gavel-Cluster") }

func (a *response) isPartial() bool { return a.header.Get("Gavel-Partial") != "" }

func (a *response) lacksLeader() bool { return a.header.Get("Gavel-Leader") == "none" }

// isRejection reports whether the request certainly was not executed. Among the 5xx statuses, only a member's
// own 503 guarantees that.
func (a *response) isRejection() bool {
	return a.status/100 == 4 || (a.status == 503 && !a.isOfBatch && a.header.Get("Gavel-Revision") != "")
}

func (a *response) decode(into any) error { return decodeJSON(a.body, into) }

func decodeJSON(document []byte, into any) error {
	if err := json.Unmarshal(document, into); err != nil {
		return failure(nil, "bad-answer", "%v", err)
	}
	return nil
}

var kindsOfCodes = map[string]error{
	"precondition-failed": ErrConflict, "stale-token": ErrLost, "key-not-found": ErrNotFound,
}

func (a *response) refusal(from endpoint) error {
	isFromMember := a.header.Get("Gavel-Revision") != ""
	if isFromMember && a.status < 300 {
		return nil
	}
	code := fmt.Sprintf("http-%d", a.status)
	// Another server's 404 must not be mistaken for a missing key, nor its 200 for a keep-alive.
	if !isFromMember {
		return failure(ErrUnavailable, code, "%s responded, but is not a Gavel member", from.text)
	}
	var problem struct{ Code, Detail string }
	_ = a.decode(&problem) // If the body is not a problem document, the status suffices.
	kind := kindsOfCodes[problem.Code]
	switch a.status {
	case 408, 429, 502, 503, 504:
		kind = ErrUnavailable
	}
	return &Error{Code: either(problem.Code, code), Detail: problem.Detail, Status: a.status, Problem: a.body, kind: kind}
}
