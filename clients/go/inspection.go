package gavel

import (
	"context"
	"time"
)

// A LockInfo describes a lock at one revision. The lists have at most 1,000 elements each, so compare their
// lengths with the counts.
type LockInfo struct {
	Name        string      `json:"name"`
	Revision    int64       `json:"revision"`
	Holders     []Contender `json:"holders"` // Holders begins with the oldest.
	Waiters     []Contender `json:"queue"`   // Waiters is in queue order.
	HolderCount int         `json:"holder_count"`
	QueueLength int         `json:"queue_length"`
}

// A Contender is a session that holds a lock or waits for it.
type Contender struct {
	Session     string         `json:"session"`
	SessionName string         `json:"session_name"`
	Token       int64          `json:"token"` // Token is 0 for a waiter.
	Mode        string         `json:"mode"`  // Mode is "exclusive" or "shared".
	Since       time.Time      `json:"since"`
	Metadata    map[string]any `json:"metadata"`
}

// InspectLock returns the holders and waiters of a lock. A lock that was never acquired is reported as free.
func (c *Client) InspectLock(ctx context.Context, name string) (LockInfo, error) {
	var info LockInfo
	err := c.members.callJSON(ctx, newRequest("GET", "/v1/locks/"+quote(name)), usualPatience, usualAttempt, &info)
	return info, err
}
