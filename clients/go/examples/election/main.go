// This program campaigns for leadership until SIGTERM, and then hands over at once.
//
//	usage: election NAME
package main

import (
	"context"
	"errors"
	"fmt"
	"log"
	"os"
	"os/signal"
	"syscall"

	gavel "gavel.invalid/gavel.git/clients/go"
)

func main() {
	if len(os.Args) != 2 {
		log.Fatal("usage: election NAME")
	}
	client, err := gavel.New(gavel.Settings{})
	if err != nil {
		log.Fatal(err)
	}
	ctx, stop := signal.NotifyContext(context.Background(), syscall.SIGTERM, os.Interrupt)
	defer stop()

	for ctx.Err() == nil {
		err := client.Lead(ctx, "service/leader", os.Args[1], func(term context.Context, _ *gavel.Lock) error {
			fmt.Println("leading")
			<-term.Done() // Do the leader's work until the lock is lost or a signal arrives.
			return nil
		})
		switch {
		case err == nil:
			fmt.Println("resigned")
		case errors.Is(err, gavel.ErrLost), errors.Is(err, gavel.ErrUnavailable):
			log.Print(err)
		case ctx.Err() == nil:
			log.Fatal(err)
		}
	}
}
