package main

import (
	"context"
	"errors"
	"fmt"
	"os/exec"

	gavel "gavel.invalid/gavel.git/clients/go"
)

func shown(entry gavel.Entry) fields {
	result := fields{"key": entry.Key, "value": entry.Value, "content_type": entry.ContentType, "revision": entry.Revision}
	if entry.TTL != 0 {
		result["ttl"] = entry.TTL.Seconds()
	}
	return result
}

func shownIfFound(entry gavel.Entry, err error) (fields, error) {
	if errors.Is(err, gavel.ErrNotFound) {
		return nil, nil
	}
	return fields{"entry": shown(entry)}, err
}

func shownChanges(changes []gavel.Change) []fields {
	all := []fields{}
	for _, each := range changes {
		change := fields{"key": each.Key}
		if each.Entry != nil {
			change["value"] = each.Entry.Value
		}
		if each.Expired {
			change["expired"] = true
		}
		all = append(all, change)
	}
	return all
}

func (o order) expiry() (options []gavel.WriteOption) {
	if o.TTL != nil {
		options = append(options, gavel.ExpireAfter(seconds(*o.TTL)))
	}
	return options
}

func (o order) history(ctx context.Context) (fields, error) {
	history, err := client.History(ctx, o.Key, o.limit())
	changes := []fields{}
	for _, each := range history {
		change := fields{"revision": each.Revision, "author": each.Author, "reason": each.Reason}
		if each.Value != nil {
			change["value"] = each.Value
		}
		changes = append(changes, change)
	}
	return fields{"changes": changes}, err
}

func (o order) writeOptions() []gavel.WriteOption {
	options := []gavel.WriteOption{gavel.ContentType(o.ContentType), gavel.Author(o.Author), gavel.Reason(o.Reason)}
	if o.IfRevision != nil {
		options = append(options, gavel.IfRevision(*o.IfRevision))
	}
	if o.Recursive {
		options = append(options, gavel.Recursive())
	}
	if o.Session != "" {
		options = append(options, gavel.Ephemeral(find[gavel.Session](o.Session)))
	}
	if o.Hold != "" {
		options = append(options, gavel.Guard(find[gavel.Lock](o.Hold)))
	}
	return options
}

func (o order) obey(ctx context.Context) (fields, error) {
	switch o.Do {
	case "session":
		return o.openSession(ctx)
	case "sleep":
		slept.Add(int64(seconds(o.Seconds)))
		return nil, nil
	case "spawn":
		child := exec.Command(o.Argv[0], o.Argv[1:]...)
		if err := child.Start(); err != nil {
			return nil, err
		}
		return fields{"pid": child.Process.Pid}, nil
	case "nest":
		return nil, o.nest(ctx)
	case "many":
		return o.acquireMany(ctx)
	case "count_held":
		return countHeld(), nil
	case "registered":
		return fields{"registered": find[gavel.Registration](o.Registration).Registered()}, nil
	case "inspect":
		return o.inspect(ctx)
	case "history":
		return o.history(ctx)
	case "read":
		return o.read(), nil
	case "await":
		ctx, cancel := context.WithTimeout(ctx, seconds(*o.Timeout))
		defer cancel()
		return nil, find[gavel.Cache](o.Cache).WaitFor(ctx, o.Revision)
	case "update":
		return nil, find[gavel.Registration](o.Registration).Update(ctx, o.value())
	case "proclaim":
		return nil, find[gavel.Lock](o.Hold).Proclaim(ctx, o.Value)
	case "leader":
		return shownIfFound(client.Leader(ctx, o.Name))
	case "apply":
		return o.apply(ctx)
	case "rollback":
		revision, err := client.Rollback(ctx, o.Name, o.To.Point)
		return fields{"revision": revision}, err
	case "set_tag":
		wanted := gavel.NewTag{Name: o.Name, Prefix: o.Prefix, At: o.At.Point, Replace: o.Replace}
		tag, err := client.SetTag(ctx, wanted, o.writeOptions()...)
		return shownTags(tag), err
	case "tags":
		tags, err := client.Tags(ctx, o.Prefix)
		return shownTags(tags...), err
	case "delete_tag":
		existed, err := client.DeleteTag(ctx, o.Name, o.Prefix)
		return fields{"existed": existed}, err
	case "get":
		if o.At.Point != "" {
			return shownIfFound(client.GetAt(ctx, o.Key, o.At.Point))
		}
		return shownIfFound(client.Get(ctx, o.Key))
	case "put":
		revision, err := client.Put(ctx, o.Key, o.value(), append(o.writeOptions(), o.expiry()...)...)
		return fields{"revision": revision}, err
	case "delete":
		existed, err := client.Delete(ctx, o.Key, o.writeOptions()...)
		return fields{"existed": existed}, err
	case "entries":
		var last error
		entries, each := []fields{}, client.Entries(ctx, o.Prefix)
		if o.At.Point != "" {
			each = client.EntriesAt(ctx, o.Prefix, o.At.Point)
		}
		each(func(entry gavel.Entry, err error) bool {
			entries, last = append(entries, shown(entry)), err
			return true
		})
		return fields{"entries": entries}, last
	case "swap":
		get := gavel.OpGet(o.Key)
		outcome, err := client.Transact(ctx, gavel.Transaction{If: []gavel.Condition{gavel.ValueIs(o.Key, o.Old)},
			Then: []gavel.Operation{gavel.OpPut(o.Key, o.New, o.expiry()...), get}, Else: []gavel.Operation{get}}, o.writeOptions()...)
		result := fields{"succeeded": outcome.Succeeded, "entry": nil}
		if entry, ok := outcome.Got[o.Key]; ok {
			result["entry"] = shown(entry)
		}
		return result, err
	}
	return nil, fmt.Errorf("there is no order %q", o.Do)
}

func (o order) watch(ctx context.Context) (last error) {
	onContact := gavel.OnContact(func(connected bool, _ error) { o.tell("contact", fields{"connected": connected}) })
	client.WatchWithOptions(ctx, o.Prefix, o.Since, onContact)(func(update gavel.Update, err error) bool {
		if last = err; err != nil {
			return false
		}
		if update.Reset != "" {
			o.tell("reset", fields{"reason": update.Reset})
		}
		told := fields{"number": update.Revision, "changes": shownChanges(update.Changes)}
		if update.Position != "" {
			told["position"] = update.Position
		}
		o.tell("revision", told)
		return true
	})
	return last
}
