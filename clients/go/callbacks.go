package gavel

import (
	"runtime/debug"
	"sync"
)

// runCallback logs a panic, because the caller's code cannot recover on the library's goroutine.
func (c *Client) runCallback(callback func()) {
	defer func() {
		if problem := recover(); problem != nil {
			c.log.Printf("gavel: a callback panicked: %v\n%s", problem, debug.Stack())
		}
	}()
	callback()
}

// A callbackQueue runs callbacks in order on its own goroutine, so they can be added while a mutex is held.
type callbackQueue struct {
	client  *Client
	mutex   sync.Mutex
	pending []func() // The first one is running.
}

func (q *callbackQueue) add(callback func()) {
	q.mutex.Lock()
	defer q.mutex.Unlock()
	if q.pending = append(q.pending, callback); len(q.pending) == 1 {
		go q.run()
	}
}

func (q *callbackQueue) run() {
	q.mutex.Lock()
	defer q.mutex.Unlock()
	for ; len(q.pending) > 0; q.pending = q.pending[1:] {
		callback := q.pending[0]
		q.mutex.Unlock()
		q.client.runCallback(callback)
		q.mutex.Lock()
	}
}

// signal wakes the receiver of a channel with a buffer of one, and never blocks.
func signal(wake chan<- struct{}) {
	select {
	case wake <- struct{}{}:
	default:
	}
}
