//go:build !etcd

package main

import (
	"context"

	gavel "gavel.invalid/gavel.git/clients/go"
)

func connect(endpoint string) *gavel.Client {
	client, err := gavel.NewWithOptions(gavel.Settings{Endpoints: []string{endpoint}}, gavel.IgnoreEnvironment())
	must(err)
	return client
}

func newWriter(endpoint string) func(key string, value []byte) {
	client := connect(endpoint)
	return func(key string, value []byte) {
		_, err := client.Put(context.Background(), key, value)
		must(err)
	}
}

// watch returns when the cache is loaded.
func watch(endpoint string, onPut func(value []byte)) {
	_, err := connect(endpoint).OpenCache(context.Background(), prefix, gavel.OpenTimeout(timeout),
		gavel.OnChange(func(_ *gavel.Cache, changes []gavel.Change, _ int64) {
			for _, change := range changes {
				onPut(change.Entry.Value)
			}
		}))
	must(err)
}
