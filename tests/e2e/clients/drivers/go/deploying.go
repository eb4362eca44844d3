package main

import (
	"context"
	"encoding/json"
	"time"

	gavel "gavel.invalid/gavel.git/clients/go"
)

type point struct{ gavel.Point }

func (p *point) UnmarshalJSON(text []byte) error {
	var given any
	err := json.Unmarshal(text, &given)
	switch given := given.(type) {
	case string:
		p.Point = gavel.Point(given)
	case float64:
		p.Point = gavel.AtRevision(int64(given))
	case fields:
		p.Point = gavel.AtTime(time.UnixMilli(int64(given["ms"].(float64))))
	}
	return err
}

func (o order) apply(ctx context.Context) (fields, error) {
	done, err := client.Apply(ctx, gavel.Deployment{Prefix: o.Prefix, Values: o.Values, Prune: o.Prune, DryRun: o.DryRun,
		IfAsAt: o.IfAsAt.Point}, o.writeOptions()...)
	return fields{"revision": done.Revision, "previous_revision": done.PreviousRevision, "changes": done.Changes,
		"counts": []int{done.Created, done.Changed, done.Deleted, done.Unchanged}}, err
}

func shownTags(tags ...gavel.Tag) fields {
	all := []fields{}
	for _, each := range tags {
		all = append(all, fields{"name": each.Name, "prefix": each.Prefix, "revision": each.Revision, "keys": each.Keys,
			"author": each.Author, "reason": each.Reason, "ms": each.Time.UnixMilli()})
	}
	return fields{"tags": all}
}
