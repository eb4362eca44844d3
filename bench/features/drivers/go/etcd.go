//go:build etcd

package main

import (
	"context"
	"sync"

	"go.etcd.io/etcd/clientv3"
	"go.etcd.io/etcd/clientv3/concurrency"
	"go.etcd.io/etcd/pkg/transport"
)

type store struct{ *clientv3.Client }

func connect() store {
	config := clientv3.Config{Endpoints: []string{job.URL}}
	if job.CA != "" {
		config.TLS = got(transport.TLSInfo{TrustedCAFile: job.CA, CertFile: job.Cert, KeyFile: job.Key}.ClientConfig())
	}
	return store{got(clientv3.New(config))}
}

func (s store) get(key string) []byte { return got(s.Get(ctx, key)).Kvs[0].Value }

func (s store) put(key string, value []byte) { got(s.Put(ctx, key, string(value))) }

func (s store) transact(keys []string, value []byte) {
	var puts []clientv3.Op
	for _, key := range keys {
		puts = append(puts, clientv3.OpPut(key, string(value)))
	}
	got(s.Txn(ctx).Then(puts...).Commit())
}

func (s store) apply(keys []string, value []byte) {
	const mostPuts = 128
	for ; len(keys) > mostPuts; keys = keys[mostPuts:] {
		s.transact(keys[:mostPuts], value)
	}
	s.transact(keys, value)
}

// locker uses one session for all locks of a caller, as is usual with etcd.
func (s store) locker() func(name string) (release func()) {
	session := got(concurrency.NewSession(s.Client, concurrency.WithTTL(15)))
	return func(name string) func() {
		mutex := concurrency.NewMutex(session, name)
		must(mutex.Lock(ctx))
		return func() { must(mutex.Unlock(ctx)) }
	}
}

// hold returns a release that fails if the lease has expired.
func (s store) hold(name string) (release func()) {
	session := got(concurrency.NewSession(s.Client, concurrency.WithTTL(int(heldTTL.Seconds()))))
	must(concurrency.NewMutex(session, name).Lock(ctx))
	return func() { must(session.Close()) }
}

func (s store) list(prefix string, each func(value []byte)) {
	for _, entry := range got(s.Get(ctx, prefix, clientv3.WithPrefix())).Kvs {
		each(entry.Value)
	}
}

func (s store) watch(prefix string, since int64, each func(value []byte) (more bool)) {
	watching, cancel := context.WithCancel(ctx)
	defer cancel()
	for response := range s.Watch(watching, prefix, clientv3.WithPrefix(), clientv3.WithRev(since+1)) {
		must(response.Err())
		for _, event := range response.Events {
			if !each(event.Kv.Value) {
				return
			}
		}
	}
}

// A cache is a list into a map, and a watch. Unlike Gavel's, it does not notice a frozen or isolated member.
type cache struct {
	mutex  *sync.Mutex
	values map[string][]byte
	close  func()
	ended  <-chan struct{}
}

func (s store) cache(prefix, _ string, onChange func()) cache {
	listed := got(s.Get(ctx, prefix, clientv3.WithPrefix()))
	watching, cancel := context.WithCancel(ctx)
	c := cache{new(sync.Mutex), make(map[string][]byte, len(listed.Kvs)), cancel, watching.Done()}
	for _, entry := range listed.Kvs {
		c.values[string(entry.Key)] = entry.Value
	}
	responses := s.Watch(watching, prefix, clientv3.WithPrefix(), clientv3.WithRev(listed.Header.Revision+1))
	go func() {
		defer cancel()
		for response := range responses {
			for _, event := range response.Events {
				c.mutex.Lock()
				c.values[string(event.Kv.Key)] = event.Kv.Value
				c.mutex.Unlock()
				onChange()
			}
		}
	}()
	return c
}

func (c cache) get(key string) []byte {
	c.mutex.Lock()
	defer c.mutex.Unlock()
	return c.values[key]
}

func (c cache) size() int {
	c.mutex.Lock()
	defer c.mutex.Unlock()
	return len(c.values)
}

func (c cache) isReady() bool {
	select {
	case <-c.ended:
		return false
	default:
		return true
	}
}
