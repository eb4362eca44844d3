// This is the job of the Go library. ../../journal.py describes what it records.
package main

import (
	"context"
	"fmt"
	"log"
	"os"
	"time"

	gavel "gavel.invalid/gavel.git/clients/go"
)

func must(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

func hasWork() bool {
	_, err := os.Stat(os.Getenv("WORK"))
	return err == nil
}

func main() {
	journal, err := os.OpenFile(os.Getenv("JOURNAL"), os.O_WRONLY|os.O_APPEND, 0)
	must(err)
	record := func(event string) {
		_, err := fmt.Fprintf(journal, "%.3f %s %s\n", float64(time.Now().UnixMilli())/1000, os.Getenv("JOB"), event)
		must(err)
	}

	name := os.Getenv("LOCK")
	client, err := gavel.New(gavel.Settings{})
	must(err)
	must(client.WithLock(context.Background(), name, func(ctx context.Context, lock *gavel.Lock) error {
		record(fmt.Sprint("begin ", lock.Token()))
		for hasWork() {
			record("work")
			time.Sleep(200 * time.Millisecond)
		}
		revision, err := client.Put(ctx, name, []byte(fmt.Sprint(lock.Token())), gavel.Guard(lock))
		if err == nil {
			record(fmt.Sprint("wrote ", revision))
		}
		return err
	}))
}
