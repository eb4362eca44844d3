// This program runs a job once a day, on one of the machines that start it.
//
//	usage: cron_job [SECONDS]
package main

import (
	"context"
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

	ran, err := client.RunOnce(context.Background(), "jobs/nightly", func(ctx context.Context, run *gavel.Lock) error {
		fmt.Println("running", run.Label())
		select {
		case <-time.After(duration):
			return nil
		case <-ctx.Done(): // The lock was lost.
			return ctx.Err()
		}
	}, gavel.Every(24*time.Hour), gavel.Timeout(5*time.Second))

	switch {
	case err != nil: // An outage gives ErrUnavailable, so that the job fails visibly instead of being skipped everywhere.
		log.Fatal(err)
	case ran:
		fmt.Println("done")
	default:
		fmt.Println("skipped")
	}
}
