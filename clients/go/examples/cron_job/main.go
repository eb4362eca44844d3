// This program runs a job on only one of the machines that start it at the same time.
//
//	usage: cron_job [SECONDS]
package main

import (
	"context"
	"errors"
	"fmt"
	"log"
	"os"
	"time"

	gavel "gavel.invalid/gavel.git/clients/go"
)

func main() {
	client, err := gavel.New(gavel.Settings{})
	if err != nil {
		log.Fatal(err)
	}
	duration := time.Second
	if len(os.Args) > 1 {
		if duration, err = time.ParseDuration(os.Args[1] + "s"); err != nil {
			log.Fatal("usage: cron_job [SECONDS]")
		}
	}

	err = client.WithLock(context.Background(), "jobs/nightly", func(ctx context.Context, _ *gavel.Lock) error {
		fmt.Println("running")
		select {
		case <-time.After(duration):
			return nil
		case <-ctx.Done(): // The lock was lost.
			return ctx.Err()
		}
	}, gavel.Timeout(0))

	switch {
	case err == nil:
		fmt.Println("done")
	case errors.Is(err, gavel.ErrTimeout): // Another machine holds the lock. An outage gives ErrUnavailable.
		fmt.Println("skipped")
	default:
		log.Fatal(err)
	}
}
