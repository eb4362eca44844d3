// This is the Go driver of bench/breadth; bench/features/library_jobs.py describes its input and output.
// The build tag etcd selects etcd's client in place of Gavel's. Both define the types store and cache.
package main

import (
	"bufio"
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"log"
	"os"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"
)

const (
	openedAtOnce = 20
	heldTTL      = 9 * time.Second
)

var (
	ctx = context.Background()
	job struct {
		URL, CA, Cert, Key, Feature, Prefix string
		ValueFile, KeysFile, CacheFile      string
		HasFeature                          bool
		Count                               int
		Since                               int64
	}
	value  []byte
	keys   []string
	client store
	checks []func() // These run after the last turn.
)

// A turn runs until its end, and returns the number of its operations.
type turn func(end time.Time) int

var features = map[string]func() turn{
	"get":          get,
	"put":          put,
	"waves":        waves,
	"transact":     func() turn { return repeated(func() { client.transact(keys, value) }) },
	"apply":        func() turn { return repeated(func() { client.apply(keys, nextValue()) }) },
	"lock":         func() turn { return locks(func(caller int) int { return caller }) },
	"handoff":      func() turn { return locks(func(int) int { return 0 }) },
	"hold":         hold,
	"list":         list,
	"watch":        watch,
	"replay":       replay,
	"cache":        openCache,
	"update":       func() turn { return update(func() store { return client }) },
	"update-fleet": func() turn { return update(connect) },
	"idle":         func() turn { return idle(func() store { return client }) },
	"idle-fleet":   func() turn { return idle(connect) },
	"snapshot":     snapshot,
	"file":         file,
}

func main() {
	log.SetFlags(0)
	must(json.Unmarshal([]byte(os.Args[1]), &job))
	value = got(os.ReadFile(job.ValueFile))
	keys = strings.Fields(string(got(os.ReadFile(job.KeysFile))))
	client = connect()
	run := features[job.Feature]()
	for input := bufio.NewScanner(os.Stdin); input.Scan(); {
		fmt.Println(run(time.Now().Add(got(time.ParseDuration(input.Text() + "s")))))
	}
	for _, check := range checks {
		check()
	}
}

func get() turn {
	return repeated(func() { expect("the value", bytes.Equal(client.get(keys[0]), value), true) })
}

func put() turn {
	return inLoops(func(caller int) { client.put(keys[caller], value) })
}

func waves() turn {
	wave := repeated(func() { together(0, job.Count, func(caller int) { client.put(keys[caller], value) }) })
	return func(end time.Time) int { return wave(end) * job.Count }
}

func locks(lockOf func(caller int) int) turn {
	lockers, holders := make([]func(string) func(), job.Count), make([]atomic.Int32, job.Count)
	inBatches(func(caller int) { lockers[caller] = client.locker() })
	return inLoops(func(caller int) {
		lock := lockOf(caller)
		release := lockers[caller](keys[lock])
		expect("holders", holders[lock].Add(1), 1)
		holders[lock].Add(-1)
		release()
	})
}

func hold() turn {
	releases := make([]func(), job.Count)
	inBatches(func(i int) { releases[i] = client.hold(keys[i]) })
	checks = append(checks, func() { inBatches(func(i int) { releases[i]() }) })
	return sleep
}

func list() turn {
	return repeated(func() {
		count := 0
		client.list(job.Prefix, func(listed []byte) {
			expect("the value", bytes.Equal(listed, value), true)
			count++
		})
		expect("keys", count, job.Count)
	})
}

func watch() turn {
	arrived := make(chan []byte)
	go client.watch(job.Prefix, job.Since, func(changed []byte) bool {
		arrived <- changed
		return true
	})
	return repeated(func() {
		sent := nextValue()
		client.put(keys[0], sent)
		expect("the value", bytes.Equal(<-arrived, sent), true)
	})
}

func replay() turn {
	return repeated(func() {
		count := 0
		client.watch(job.Prefix, job.Since, func(changed []byte) bool {
			expect("the value", bytes.Equal(changed, value), true)
			count++
			return count < job.Count
		})
		expect("changes", count, job.Count)
	})
}

func openCache() turn {
	return repeated(func() {
		opened := client.cache(job.Prefix, "", func() {})
		expect("keys", opened.size(), job.Count)
		expect("the value", bytes.Equal(opened.get(keys[0]), value), true)
		opened.close()
	})
}

// changeIn puts a new value, and waits until each of the caches has reported a change and has the value.
func changeIn(caches []cache, key string, changed *sync.WaitGroup) {
	sent := nextValue()
	changed.Add(len(caches))
	client.put(key, sent)
	changed.Wait()
	for _, each := range caches {
		expect("the value", bytes.Equal(each.get(key), sent), true)
	}
}

func update(clientOf func() store) turn {
	var changed sync.WaitGroup
	caches := make([]cache, job.Count)
	inBatches(func(i int) { caches[i] = clientOf().cache(job.Prefix, "", changed.Done) })
	return repeated(func() { changeIn(caches, keys[0], &changed) })
}

func idle(clientOf func() store) turn {
	var changed sync.WaitGroup
	caches := make([]cache, job.Count)
	inBatches(func(i int) { caches[i] = clientOf().cache(keys[i]+"/", "", changed.Done) })
	checks = append(checks, func() {
		for _, each := range caches {
			expect("a cache is ready", each.isReady(), true)
		}
		changeIn(caches[:1], keys[0]+"/key", &changed)
	})
	return sleep
}

func snapshot() turn {
	var changed sync.WaitGroup
	caches := []cache{client.cache(job.Prefix, "", changed.Done)}
	return repeated(func() {
		if job.HasFeature {
			expect("keys", caches[0].size(), job.Count) // This takes a snapshot.
		}
		changeIn(caches, keys[0], &changed)
	})
}

func file() turn {
	var changed sync.WaitGroup
	if !job.HasFeature {
		job.CacheFile = ""
	}
	caches := []cache{client.cache(job.Prefix, job.CacheFile, changed.Done)}
	return repeated(func() {
		changeIn(caches, keys[0], &changed)
		time.Sleep(time.Second / 2)
	})
}

func sleep(end time.Time) int {
	time.Sleep(time.Until(end))
	return 1
}

func repeated(step func()) turn {
	return func(end time.Time) (operations int) {
		for ; operations == 0 || time.Now().Before(end); operations++ {
			step()
		}
		return operations
	}
}

func inLoops(step func(caller int)) turn {
	return func(end time.Time) int {
		var operations atomic.Int64
		together(0, job.Count, func(caller int) { operations.Add(int64(repeated(func() { step(caller) })(end))) })
		return int(operations.Load())
	}
}

func together(first, count int, work func(int)) {
	var running sync.WaitGroup
	for i := first; i < first+count && i < job.Count; i++ {
		running.Add(1)
		go func(i int) {
			defer running.Done()
			work(i)
		}(i)
	}
	running.Wait()
}

func inBatches(work func(int)) {
	for first := 0; first < job.Count; first += openedAtOnce {
		together(first, openedAtOnce, work)
	}
}

var valuesSent int

func nextValue() []byte {
	valuesSent++
	next := append([]byte(nil), value...)
	copy(next, strconv.Itoa(valuesSent))
	return next
}

func expect[T comparable](what string, actual, wanted T) {
	if actual != wanted {
		log.Fatalf("%s: got %v, expected %v", what, actual, wanted)
	}
}

func must(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

func got[T any](result T, err error) T {
	must(err)
	return result
}
