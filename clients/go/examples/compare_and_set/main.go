// This program increments a counter without a lock, and loses no concurrent increment.
package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log"

	gavel "gavel.invalid/gavel.git/clients/go"
)

func main() {
	client, err := gavel.New(gavel.Settings{})
	if err != nil {
		log.Fatal(err)
	}
	count, err := increment(context.Background(), client, "counter")
	if err != nil {
		log.Fatal(err)
	}
	fmt.Println(count)
}

func increment(ctx context.Context, client *gavel.Client, key string) (int64, error) {
	for {
		var count int64
		entry, err := client.Get(ctx, key)
		if err == nil {
			err = json.Unmarshal(entry.Value, &count)
		}
		if err != nil && !errors.Is(err, gavel.ErrNotFound) {
			return 0, err
		}
		// The revision of a missing key is 0, which requires that it is still missing.
		_, err = client.Put(ctx, key, []byte(fmt.Sprint(count+1)), gavel.IfRevision(entry.Revision),
			gavel.ContentType("application/json"))
		if !errors.Is(err, gavel.ErrConflict) {
			return count + 1, err
		}
	}
}
