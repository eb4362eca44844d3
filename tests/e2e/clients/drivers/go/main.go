// This is the driver of the Go client. ../../driver.py describes the protocol.
package main

import (
	"context"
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
	Names                             []string
	Value, Old, New                   []byte
	Seconds                           float64
	TTL, Timeout                      *float64
	Shared                            bool
	Limit                             *int
	Lead                              *string
	HoldAtMost                        *float64 `json:"hold_at_most"`
	LockDelay                         *float64 `json:"lock_delay"`
	OnLost                            string   `json:"on_lost"`
	ContentType                       string   `json:"content_type"`
	IfRevision                        *int64   `json:"if_revision"`

	inbox chan string
}

var (
	client   *gavel.Client
	slept    atomic.Int64
	sessions sync.Map
	telling  sync.Mutex
	errOwn   = errors.New("the block has failed")
)

func main() {
	began := time.Now()
	var err error
	client, err = gavel.New(gavel.Settings{Clock: func() time.Duration {
		return time.Since(began) + time.Duration(slept.Load())
	}})
	if err != nil {
		log.Fatal(err)
	}
	inboxes, cancels := map[string]chan string{}, map[string]context.CancelFunc{}
	for orders := json.NewDecoder(os.Stdin); orders.More(); {
		var o order
		if err := orders.Decode(&o); err != nil {
			log.Fatal(err)
		}
		switch o.Do {
		case "cancel":
			cancels[o.ID]()
		case "check", "confirm", "guarded", "leave", "fail":
			inboxes[o.ID] <- o.Do
		case "hold", "churn", "watch":
			ctx, cancel := context.WithCancel(context.Background())
			o.inbox = make(chan string, 16)
			inboxes[o.ID], cancels[o.ID] = o.inbox, cancel
			work := map[string]func(context.Context) error{"hold": o.hold, "churn": o.churn, "watch": o.watch}[o.Do]
			go func() { o.finish("ended", nil, work(ctx)) }()
		case "block":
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
	if err != nil {
		result = fields{"error": nameOf(err), "message": err.Error()}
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
	var parts *gavel.Error
	if errors.As(err, &parts) {
		return parts.Code
	}
	return err.Error()
}

func (o order) session() *gavel.Session {
	s, _ := sessions.Load(o.Session)
	return s.(*gavel.Session)
}
