package gavel

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"time"
)

const historyPageSize = 100

// A PastChange is a put or a deletion in the history of a key.
type PastChange struct {
	Revision    int64     `json:"revision"`
	Version     int64     `json:"version"` // For a deletion, Version is that of the deleted value.
	Value       []byte    `json:"value"`   // Value has the exact bytes. It is nil only for a deletion.
	ContentType string    `json:"content_type"`
	Time        time.Time `json:"time"`
	Author      string    `json:"author"`
	Reason      string    `json:"reason"`
	Identity    string    `json:"identity"` // Identity is the authenticated writer, if access control was enabled.
}

// History returns the retained changes of a key, newest first. A limit of 0 returns all of them. The result is
// empty for a key that has no history.
func (c *Client) History(ctx context.Context, key string, limit int) ([]PastChange, error) {
	if limit < 0 {
		return nil, badArgument("the limit must not be negative")
	}
	var changes []PastChange
	for cursor := ""; ; {
		size := historyPageSize
		if limit > 0 && limit-len(changes) < size {
			size = limit - len(changes)
		}
		var p struct {
			Changes    []sentChange
			Oldest     int64  `json:"oldest_revision"`
			NextCursor string `json:"next_cursor"`
		}
		r := newRequest("GET", fmt.Sprintf("/v1/history?key=%s&limit=%d%s", quote(key), size, cursor))
		err := c.members.callJSON(ctx, r, usualPatience, usualAttempt, &p)
		if err != nil && !errors.Is(err, ErrNotFound) {
			return nil, err
		}
		for _, sent := range p.Changes {
			if sent.PastChange.Value, err = c.valueOf(ctx, key, sent, p.Oldest); isHistoryGone(err) {
				return changes, nil
			} else if err != nil {
				return nil, err
			}
			changes = append(changes, sent.PastChange)
		}
		if p.NextCursor == "" || limit > 0 && len(changes) >= limit {
			return changes, nil
		}
		cursor = "&cursor=" + quote(p.NextCursor)
	}
}

type sentChange struct {
	PastChange
	Value          json.RawMessage `json:"value"`
	Kind, Encoding string
}

// valueOf returns the exact bytes of a change. The history embeds JSON values with changed white space, so those
// are read again, at a revision that is still retained.
func (c *Client) valueOf(ctx context.Context, key string, sent sentChange, oldest int64) (value []byte, err error) {
	switch {
	case sent.Kind != "put":
	case sent.Encoding == "base64":
		err = decodeJSON(sent.Value, &value)
	case isJSONType(sent.ContentType):
		if oldest < sent.Revision {
			oldest = sent.Revision
		}
		entry, err := c.get(ctx, key, fmt.Sprintf("?revision=%d", oldest))
		return entry.Value, err
	default:
		var text string
		err = decodeJSON(sent.Value, &text)
		value = []byte(text)
	}
	return value, err
}

func isJSONType(contentType string) bool {
	name, _, _ := strings.Cut(strings.ToLower(contentType), ";")
	name = strings.TrimSpace(name)
	return name == "application/json" || strings.HasSuffix(name, "+json")
}
