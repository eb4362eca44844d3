// Command tight_loop alternately puts a key and takes a lock through the Go library, without pausing. It prints
// the count, the latency and the failures of each kind of call as JSON. It reads the endpoints from
// GAVEL_ENDPOINTS.
package main

import (
	"context"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"log"
	"os"
	"sort"
	"sync"
	"time"

	gavel "gavel.invalid/gavel.git/clients/go"
)

// A recorder collects the results of one kind of call from all goroutines.
type recorder struct {
	mutex     sync.Mutex
	latencies []time.Duration
	failures  map[string]int
}

func newRecorder() *recorder { return &recorder{failures: map[string]int{}} }

func (r *recorder) measure(call func() error) {
	start := time.Now()
	err := call()
	latency := time.Since(start)
	r.mutex.Lock()
	defer r.mutex.Unlock()
	var failure *gavel.Error
	switch {
	case err == nil:
		r.latencies = append(r.latencies, latency)
	case errors.As(err, &failure):
		r.failures[failure.Code]++
	default:
		r.failures[err.Error()]++
	}
}

func (r *recorder) summary() map[string]any {
	sort.Slice(r.latencies, func(i, j int) bool { return r.latencies[i] < r.latencies[j] })
	percentile := func(percent int) float64 {
		if len(r.latencies) == 0 {
			return 0
		}
		return r.latencies[(len(r.latencies)-1)*percent/100].Seconds() * 1000
	}
	return map[string]any{"operations": len(r.latencies), "error_codes": r.failures,
		"p50_ms": percentile(50), "p99_ms": percentile(99), "max_ms": percentile(100)}
}

func main() {
	duration := flag.Duration("duration", time.Minute, "how long to run")
	goroutines := flag.Int("goroutines", 1, "how many loops share the client")
	flag.Parse()
	client, err := gavel.New(gavel.Settings{})
	if err != nil {
		log.Fatal(err)
	}
	ctx, end := context.Background(), time.Now().Add(*duration)
	value := make([]byte, 256)
	puts, locks := newRecorder(), newRecorder()
	var running sync.WaitGroup
	for i := 0; i < *goroutines; i++ {
		name := fmt.Sprintf("bench/loop-%d", i)
		running.Add(1)
		go func() {
			defer running.Done()
			for time.Now().Before(end) {
				puts.measure(func() error {
					_, err := client.Put(ctx, name, value)
					return err
				})
				locks.measure(func() error {
					work := func(context.Context, *gavel.Lock) error { return nil }
					return client.WithLock(ctx, name, work, gavel.Timeout(30*time.Second))
				})
			}
		}()
	}
	running.Wait()
	results := map[string]any{"put": puts.summary(), "lock": locks.summary()}
	if err := json.NewEncoder(os.Stdout).Encode(results); err != nil {
		log.Fatal(err)
	}
}
