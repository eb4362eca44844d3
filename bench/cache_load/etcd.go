//go:build etcd

package main

import (
	"context"
	"log"

	"go.etcd.io/etcd/clientv3"
)

func connect(endpoint string) *clientv3.Client {
	client, err := clientv3.New(clientv3.Config{Endpoints: []string{endpoint}})
	must(err)
	return client
}

func newWriter(endpoint string) func(key string, value []byte) {
	client := connect(endpoint)
	return func(key string, value []byte) {
		ctx, cancel := context.WithTimeout(context.Background(), timeout)
		defer cancel()
		_, err := client.Put(ctx, key, string(value))
		must(err)
	}
}

// watch returns when the member has created the watch.
func watch(endpoint string, onPut func(value []byte)) {
	client := connect(endpoint)
	ctx, cancel := context.WithTimeout(context.Background(), timeout)
	defer cancel()
	listed, err := client.Get(ctx, prefix, clientv3.WithPrefix())
	must(err)
	responses := client.Watch(context.Background(), prefix, clientv3.WithPrefix(),
		clientv3.WithRev(listed.Header.Revision+1), clientv3.WithCreatedNotify())
	created := <-responses
	must(created.Err())
	go func() {
		for response := range responses {
			must(response.Err())
			for _, event := range response.Events {
				onPut(event.Kv.Value)
			}
		}
		log.Fatal("a watch has ended")
	}()
}
