package gavel

import (
	"context"
	"errors"
)

// A keyState is what an election or a registration finds under its key. The revision of a missing key is 0.
type keyState struct {
	Session  string
	Revision int64
	isHidden bool // The caller may not read the key.
}

func (k keyState) isOrdinary() bool { return k.Revision != 0 && k.Session == "" }

// putEphemeral puts a key for w.session, unless it is an ordinary key or shouldPut declines. The put is
// conditional on the state that was checked. It returns the revision of the put, or 0 if there was none.
//
// A condition needs the permission to read. Without it the put is unconditional, and the cluster protects an
// ordinary key from format level 9.
func (c *Client) putEphemeral(ctx context.Context, key string, value []byte, w writeConfig, shouldPut func(keyState) bool) (int64, error) {
	for {
		var found keyState
		err := c.members.callJSON(ctx, newBatchable(callLane, "GET", "/v1/config/"+quote(key)+"?meta=true"), usualPatience, usualAttempt, &found)
		found.isHidden = asError(err).Status == 403
		switch {
		case err != nil && !found.isHidden && !errors.Is(err, ErrNotFound):
			return 0, err
		case !shouldPut(found):
			return 0, nil
		case found.isOrdinary():
			return 0, failure(nil, "key-not-ephemeral", "%s is an ordinary key, which would be deleted with the session; "+
				"delete it first, or use another name", key)
		}
		if w.ifRevision = nil; !found.isHidden {
			w.ifRevision = &found.Revision
		}
		if revision, err := c.put(ctx, key, value, w); !errors.Is(err, ErrConflict) {
			return revision, err
		}
	}
}
