package main

import (
	"context"
	"crypto/sha256"
	"encoding/base64"
	"fmt"
	"time"

	gavel "gavel.invalid/gavel.git/clients/go"
)

func (o order) cache(ctx context.Context) error {
	isAnnounced, isStopped := make(chan struct{}), make(chan struct{})
	options := []gavel.CacheOption{gavel.OnState(func(_ *gavel.Cache, state gavel.CacheState) {
		<-isAnnounced
		if o.tell("state", fields{"state": state}); state == gavel.CacheStopped {
			close(isStopped)
		}
	})}
	if !o.Quiet {
		options = append(options, gavel.OnChange(func(_ *gavel.Cache, changes []gavel.Change, revision int64) {
			<-isAnnounced
			o.tell("change", fields{"revision": revision, "changes": shownChanges(changes)})
		}))
	}
	if o.File != "" {
		options = append(options, gavel.CacheFile(o.File))
	}
	if o.Timeout != nil {
		options = append(options, gavel.OpenTimeout(seconds(*o.Timeout)))
	}
	cache, err := client.OpenCache(ctx, o.Prefix, options...)
	if err != nil {
		return err
	}
	opened.Store(o.ID, cache)
	o.tell("opened", fields{"state": cache.State(), "revision": cache.Revision()})
	close(isAnnounced)
	<-ctx.Done()
	cache.Close()
	<-isStopped
	return nil
}

func (o order) read() fields {
	cache := find[gavel.Cache](o.Cache)
	result := fields{"at": float64(time.Now().UnixMicro()) / 1e6}
	result["state"] = cache.State()
	if err := cache.Err(); err != nil {
		result["error_code"] = codeOf(err)
	}
	snapshot := cache.Snapshot()
	result["revision"] = snapshot.Revision()
	if o.Digest {
		digest := sha256.New()
		for _, entry := range snapshot.Entries() {
			fmt.Fprintln(digest, entry.Key, entry.Revision, base64.StdEncoding.EncodeToString(entry.Value))
		}
		result["count"], result["digest"] = snapshot.Len(), fmt.Sprintf("%x", digest.Sum(nil))
		return result
	}
	entries := []fields{}
	for _, entry := range snapshot.Entries() {
		entries = append(entries, shown(entry))
	}
	result["entries"] = entries
	return result
}
