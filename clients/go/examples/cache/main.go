// This program follows the configuration under app/ until SIGTERM. With a FILE, it can start during an outage.
//
//	usage: cache [FILE]
package main

import (
	"context"
	"fmt"
	"log"
	"os"
	"os/signal"
	"syscall"

	gavel "gavel.invalid/gavel.git/clients/go"
)

func main() {
	client, err := gavel.New(gavel.Settings{})
	if err != nil {
		log.Fatal(err)
	}
	ctx, stop := signal.NotifyContext(context.Background(), syscall.SIGTERM, os.Interrupt)
	defer stop()

	options := []gavel.CacheOption{gavel.OnChange(printChanges), gavel.OnState(printState)}
	if len(os.Args) > 1 {
		options = append(options, gavel.CacheFile(os.Args[1]))
	}
	config, err := client.OpenCache(ctx, "app/", options...)
	if err == nil {
		defer config.Close()
		fmt.Println("loaded", config.Snapshot().Len(), "keys")
		<-ctx.Done()
	} else if ctx.Err() == nil {
		log.Fatal(err)
	}
}

func printChanges(_ *gavel.Cache, changes []gavel.Change, _ int64) {
	for _, change := range changes {
		if change.Entry == nil {
			fmt.Println(change.Key, "deleted")
		} else {
			fmt.Printf("%s = %s\n", change.Key, change.Entry.Value)
		}
	}
}

func printState(_ *gavel.Cache, state gavel.CacheState) { fmt.Println("state:", state) }
