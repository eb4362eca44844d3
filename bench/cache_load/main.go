// This program is the load of bench/caches. It measures the time from sending a put to its callback in many
// watchers. The build tag etcd selects etcd's client in place of Gavel's.
//
// It prints a line when all watchers are ready, and then waits for a line on its standard input. After the puts it
// prints the latencies in microseconds as a JSON array, and exits when its standard input is closed.
package main

import (
	"bufio"
	"encoding/binary"
	"encoding/json"
	"flag"
	"fmt"
	"io"
	"log"
	"math/rand"
	"os"
	"sync"
	"time"
)

const (
	prefix       = "app/"
	keys         = 10
	valueSize    = 100
	openedAtOnce = 20
	timeout      = 30 * time.Second
)

var began = time.Now()

func main() {
	log.SetFlags(0)
	watchers := flag.Int("watchers", 1000, "number of watchers")
	puts := flag.Int("puts", 50, "number of puts")
	interval := flag.Duration("interval", 200*time.Millisecond, "mean time between two puts")
	if flag.Parse(); flag.NArg() == 0 {
		log.Fatal("usage: cache_load [OPTIONS] LEADER FOLLOWER...")
	}
	endpoints, input := flag.Args(), bufio.NewReader(os.Stdin)

	put := newWriter(endpoints[0])
	for number := 0; number < keys; number++ {
		put(keyOf(number), valueSentNow())
	}
	var pending sync.WaitGroup
	pending.Add(*watchers * *puts)
	latencies := make([][]int64, *watchers)
	inBatches(*watchers, func(watcher int) {
		watch(endpoints[watcher%len(endpoints)], func(value []byte) {
			latencies[watcher] = append(latencies[watcher], ageOf(value).Microseconds())
			pending.Done()
		})
	})
	fmt.Println("ready")
	_, err := input.ReadString('\n')
	must(err)

	sendPuts(put, *puts, *interval)
	late := time.AfterFunc(timeout, func() { log.Fatal("not every watcher received every put") })
	pending.Wait()
	late.Stop()
	var all []int64
	for _, ofOne := range latencies {
		all = append(all, ofOne...)
	}
	must(json.NewEncoder(os.Stdout).Encode(all))
	_, err = io.Copy(io.Discard, input)
	must(err)
}

// sendPuts varies the times, so that they cannot stay in step with a periodic timer of the members.
func sendPuts(put func(key string, value []byte), count int, interval time.Duration) {
	first := time.Now()
	for number := 0; number < count; number++ {
		due := (float64(number) + 0.5 + rand.Float64()/4) * float64(interval)
		time.Sleep(time.Until(first.Add(time.Duration(due))))
		put(keyOf(number), valueSentNow())
	}
}

func inBatches(count int, work func(int)) {
	for first := 0; first < count; first += openedAtOnce {
		var batch sync.WaitGroup
		for number := first; number < count && number < first+openedAtOnce; number++ {
			batch.Add(1)
			go func(number int) {
				defer batch.Done()
				work(number)
			}(number)
		}
		batch.Wait()
	}
}

func keyOf(number int) string { return fmt.Sprint(prefix, number%keys) }

func valueSentNow() []byte {
	value := make([]byte, valueSize)
	binary.BigEndian.PutUint64(value, uint64(time.Since(began)))
	return value
}

func ageOf(value []byte) time.Duration {
	return time.Since(began) - time.Duration(binary.BigEndian.Uint64(value))
}

func must(err error) {
	if err != nil {
		log.Fatal(err)
	}
}
