// This is the driver of the Go client. ../../driver.py describes the protocol.
package main

import (
	"context"
	"encoding/base64"
	"encoding/json"
	"errors"
	"log"
	"os"
	"sync"
	"sync/atomic"
	"time"

	gavel "gavel.invalid/gavel.git/clients/go"
)

type fields = map[string]any

type order struct {
	Do, ID                            string
	Name, Key, Prefix, Since, Session string
	Names, Argv                       []string
	Author, Reason, File              string
	Cache, Registration, Hold         string
	Value                             string // This is in base64, except for proclaim.
	Old, New                          []byte
	Revision                          int64
	Quiet, Digest, Heeds              bool
	Count                             int
	Seconds                           float64
	TTL, Timeout, Every, Offset       *float64
	Once                              *string
	Attempts                          *int
	Shared                            bool
	Limit                             *int
	Lead                              *string
	HoldAtMost                        *float64 `json:"hold_at_most"`
	LockDelay                         *float64 `json:"lock_delay"`
	OnLost                            string   `json:"on_lost"`
	ContentType                       string   `json:"content_type"`
	IfRevision                        *int64   `json:"if_revision"`
	Recursive, Prune, Replace         bool
	DryRun                            bool `json:"dry_run"`
	Values                            map[string][]byte
	At, To                            point
	IfAsAt                            point `json:"if_as_at"`

	inbox chan string
}

var (
	client     *gavel.Client
	slept      atomic.Int64
	opened     sync.Map // This has the sessions, locks, caches and registrations, by the id of their order.
	telling    sync.Mutex
	errOwn     = errors.New("the block has failed")
	errSkipped = errors.New("the label has already run")
)

func main() {
	began := time.Now()
	var unusable error
	options := []gavel.ClientOption{gavel.DefaultAuthor(os.Getenv("GAVEL_TEST_AUTHOR")), gavel.DefaultSessionName(os.Getenv("GAVEL_TEST_SESSION_NAME"))}
	if path := os.Getenv("GAVEL_TEST_JWT_FILE"); path != "" {
		options = append(options, gavel.JWTFile(path))
	}
	client, unusable = gavel.NewWithOptions(gavel.Settings{TokenFile: os.Getenv("GAVEL_TEST_TOKEN_FILE"), Clock: func() time.Duration {
		return time.Since(began) + time.Duration(slept.Load())
	}}, options...)
	inboxes, cancels := map[string]chan string{}, map[string]context.CancelFunc{}
	for orders := json.NewDecoder(os.Stdin); orders.More(); {
		var o order
		if err := orders.Decode(&o); err != nil {
			log.Fatal(err)
		}
		work := map[string]func(order, context.Context) error{"hold": order.hold, "churn": order.churn, "watch": order.watch,
			"cache": order.cache, "register": order.register, "observe": order.observe}[o.Do]
		switch {
		case unusable != nil && work != nil:
			o.finish("ended", nil, unusable)
		case unusable != nil:
			o.finish("done", nil, unusable)
		case o.Do == "cancel":
			cancels[o.ID]()
		case o.Do == "check", o.Do == "confirm", o.Do == "guarded", o.Do == "leave", o.Do == "fail":
			inboxes[o.ID] <- o.Do
		case work != nil:
			ctx, cancel := context.WithCancel(context.Background())
			o.inbox = make(chan string, 16)
			inboxes[o.ID], cancels[o.ID] = o.inbox, cancel
			go func() { o.finish("ended", nil, work(o, ctx)) }()
		case o.Do == "block":
			time.Sleep(seconds(o.Seconds))
			o.tell("done", nil)
		default:
			go func() {
				result, err := o.obey(context.Background())
				o.finish("done", result, err)
			}()
		}
	}
}

func seconds(number float64) time.Duration { return time.Duration(number * float64(time.Second)) }

func (o order) tell(event string, more fields) {
	line := fields{"id": o.ID, "event": event}
	for name, value := range more {
		line[name] = value
	}
	telling.Lock()
	defer telling.Unlock()
	if err := json.NewEncoder(os.Stdout).Encode(line); err != nil {
		log.Fatal(err)
	}
}

func (o order) finish(event string, result fields, err error) {
	if err == errSkipped {
		result = fields{"skipped": true}
	} else if err != nil {
		result = fields{"error": nameOf(err), "code": codeOf(err), "message": err.Error()}
	}
	o.tell(event, result)
}

func nameOf(err error) string {
	for name, kind := range map[string]error{"lost": gavel.ErrLost, "timeout": gavel.ErrTimeout, "own": errOwn,
		"cancelled": context.Canceled, "conflict": gavel.ErrConflict, "unavailable": gavel.ErrUnavailable} {
		if errors.Is(err, kind) {
			return name
		}
	}
	return codeOf(err)
}

func codeOf(err error) string {
	var parts *gavel.Error
	if errors.As(err, &parts) {
		return parts.Code
	}
	if errors.Is(err, context.DeadlineExceeded) {
		return "timeout"
	}
	if errors.Is(err, context.Canceled) {
		return "cancelled"
	}
	return err.Error()
}

func find[T any](id string) *T {
	found, _ := opened.Load(id)
	return found.(*T)
}

func (o order) value() []byte {
	value, err := base64.StdEncoding.DecodeString(o.Value)
	if err != nil {
		log.Fatal(err)
	}
	return value
}

func (o order) limit() int {
	if o.Limit == nil {
		return 0
	}
	return *o.Limit
}
