package main

import (
	"context"
	"errors"
	"fmt"

	gavel "gavel.invalid/gavel.git/clients/go"
)

func shown(entry gavel.Entry) fields {
	return fields{"key": entry.Key, "value": entry.Value, "content_type": entry.ContentType, "revision": entry.Revision}
}

func (o order) writeOptions() []gavel.WriteOption {
	options := []gavel.WriteOption{gavel.ContentType(o.ContentType)}
	if o.IfRevision != nil {
		options = append(options, gavel.IfRevision(*o.IfRevision))
	}
	if o.Session != "" {
		options = append(options, gavel.Ephemeral(o.session()))
	}
	return options
}

func (o order) obey(ctx context.Context) (fields, error) {
	switch o.Do {
	case "session":
		s, err := client.OpenSession(ctx, gavel.TTL(seconds(*o.TTL)))
		if err != nil {
			return nil, err
		}
		sessions.Store(o.ID, s)
		return fields{"session": s.ID()}, nil
	case "sleep":
		slept.Add(int64(seconds(o.Seconds)))
		return nil, nil
	case "get":
		entry, err := client.Get(ctx, o.Key)
		if errors.Is(err, gavel.ErrNotFound) {
			return nil, nil
		}
		return fields{"entry": shown(entry)}, err
	case "put":
		revision, err := client.Put(ctx, o.Key, o.Value, o.writeOptions()...)
		return fields{"revision": revision}, err
	case "delete":
		existed, err := client.Delete(ctx, o.Key, o.writeOptions()...)
		return fields{"existed": existed}, err
	case "entries":
		var last error
		entries := []fields{}
		client.Entries(ctx, o.Prefix)(func(entry gavel.Entry, err error) bool {
			entries, last = append(entries, shown(entry)), err
			return true
		})
		return fields{"entries": entries}, last
	case "swap":
		get := gavel.OpGet(o.Key)
		outcome, err := client.Transact(ctx, gavel.Transaction{If: []gavel.Condition{gavel.ValueIs(o.Key, o.Old)},
			Then: []gavel.Operation{gavel.OpPut(o.Key, o.New), get}, Else: []gavel.Operation{get}})
		result := fields{"succeeded": outcome.Succeeded, "entry": nil}
		if entry, ok := outcome.Got[o.Key]; ok {
			result["entry"] = shown(entry)
		}
		return result, err
	}
	return nil, fmt.Errorf("there is no order %q", o.Do)
}

func (o order) watch(ctx context.Context) (last error) {
	client.Watch(ctx, o.Prefix, o.Since)(func(update gavel.Update, err error) bool {
		if last = err; err != nil {
			return false
		}
		if update.Reset != "" {
			o.tell("reset", fields{"reason": update.Reset})
		}
		changes := []fields{}
		for _, each := range update.Changes {
			change := fields{"key": each.Key}
			if each.Entry != nil {
				change["value"] = each.Entry.Value
			}
			changes = append(changes, change)
		}
		told := fields{"number": update.Revision, "changes": changes}
		if update.Position != "" {
			told["position"] = update.Position
		}
		o.tell("revision", told)
		return true
	})
	return last
}
