package gavel

import (
	"context"
	"encoding/json"
	"strings"
)

// heldKey marks a context with a lock that its work runs under.
type heldKey struct{ name string }

// withHold records the hold in the context, beside those of the same name in other clusters.
func withHold(ctx context.Context, l *hold) context.Context {
	for _, name := range l.names {
		outer, _ := ctx.Value(heldKey{name}).([]*hold)
		ctx = context.WithValue(ctx, heldKey{name}, append([]*hold{l}, outer...))
	}
	return ctx
}

// findNested returns one of the locks that the work of this context already holds, or an empty string.
func (c *Client) findNested(ctx context.Context, names []string) string {
	for _, name := range names {
		holds, _ := ctx.Value(heldKey{name}).([]*hold)
		for _, each := range holds {
			each.session.mutex.Lock()
			isReleased := each.isReleased
			each.session.mutex.Unlock()
			if !isReleased && each.session.client.members.isSameAs(c.members.cluster) {
				return name
			}
		}
	}
	return ""
}

func (a *acquisition) deadlock() error {
	return failure(nil, "deadlock", "%s is already held by the caller, and locks are not reentrant", a.nested)
}

// checkEnclosingCommands fails if a `gavel lock` that runs this process holds one of the locks. The latest request
// must have been refused with lock-held.
func (a *acquisition) checkEnclosingCommands(ctx context.Context) error {
	sessions := a.client.enclosingSessions
	if sessions == "" {
		return nil
	}
	for _, name := range a.names {
		var info struct{ Holders []Contender }
		if len(a.names) == 1 {
			_ = json.Unmarshal(asError(a.refusal).Problem, &info) // A refusal need not list holders.
		} else {
			// The refusal describes only one of the locks. A caller that may not read the others just waits.
			_ = a.client.members.callJSON(ctx, newRequest("GET", "/v1/locks/"+quote(name)), leastPatience, leastPatience/3, &info)
		}
		for _, holder := range info.Holders {
			if strings.Contains(","+sessions+",", ","+holder.Session+",") {
				return failure(nil, "deadlock", "%s is held by the gavel lock that runs this process (session %s), "+
					"and locks are not reentrant", name, holder.Session)
			}
		}
	}
	return nil
}
