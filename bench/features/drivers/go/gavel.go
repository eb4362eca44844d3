//go:build !etcd

package main

import (
	"strconv"

	gavel "gavel.invalid/gavel.git/clients/go"
)

type store struct{ *gavel.Client }

func connect() store {
	settings := gavel.Settings{Endpoints: []string{job.URL}, CA: job.CA, Cert: job.Cert, CertKey: job.Key}
	return store{got(gavel.New(settings))}
}

func (s store) get(key string) []byte { return got(s.Get(ctx, key)).Value }

func (s store) put(key string, value []byte) { got(s.Put(ctx, key, value)) }

func (s store) transact(keys []string, value []byte) {
	var puts []gavel.Operation
	for _, key := range keys {
		puts = append(puts, gavel.OpPut(key, value))
	}
	got(s.Transact(ctx, gavel.Transaction{Then: puts}))
}

func (s store) apply(keys []string, value []byte) {
	values := make(map[string][]byte, len(keys))
	for _, key := range keys {
		values[key[len(job.Prefix):]] = value
	}
	done := got(s.Apply(ctx, gavel.Deployment{Prefix: job.Prefix, Values: values}))
	expect("written keys", done.Created+done.Changed, len(keys))
}

func (s store) locker() func(name string) (release func()) {
	return func(name string) func() {
		lock := got(s.Acquire(ctx, name))
		return func() { must(lock.Release()) }
	}
}

// hold returns a release that fails if the lock was lost.
func (s store) hold(name string) (release func()) {
	lock := got(s.Acquire(ctx, name, gavel.TTL(heldTTL)))
	return func() { must(lock.Release()) }
}

func (s store) list(prefix string, each func(value []byte)) {
	s.Entries(ctx, prefix)(func(entry gavel.Entry, err error) bool {
		each(got(entry, err).Value)
		return true
	})
}

func (s store) watch(prefix string, since int64, each func(value []byte) (more bool)) {
	s.Watch(ctx, prefix, strconv.FormatInt(since, 10))(func(update gavel.Update, err error) bool {
		expect("reset", got(update, err).Reset, "")
		for _, change := range update.Changes {
			if !each(change.Entry.Value) {
				return false
			}
		}
		return true
	})
}

type cache struct{ *gavel.Cache }

func (s store) cache(prefix, file string, onChange func()) cache {
	options := []gavel.CacheOption{gavel.OnChange(func(*gavel.Cache, []gavel.Change, int64) { onChange() })}
	if file != "" {
		options = append(options, gavel.CacheFile(file))
	}
	return cache{got(s.OpenCache(ctx, prefix, options...))}
}

func (c cache) get(key string) []byte {
	entry, _ := c.Get(key)
	return entry.Value
}

func (c cache) size() int { return c.Snapshot().Len() }

func (c cache) isReady() bool { return c.State() == gavel.CacheReady }

func (c cache) close() { c.Close() }
