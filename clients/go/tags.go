package gavel

import (
	"context"
	"net/url"
	"time"
)

// A Tag names the state of a prefix at one revision, and keeps its values.
type Tag struct {
	Name, Prefix   string
	Revision       int64
	Keys, Bytes    int64     // These are the number and the size of the keys that it keeps.
	Time           time.Time // Time is when the tag was set.
	Author, Reason string
	Identity       string // Identity is the authenticated caller, if access control was enabled.
}

// A NewTag is the argument of SetTag.
type NewTag struct {
	Name    string
	Prefix  string // Prefix ends in a slash.
	At      Point  // The default is the current state.
	Replace bool   // Without Replace, an existing tag causes an error with the code "tag-exists".
}

// SetTag tags a state of a prefix. It accepts the options Author and Reason.
func (c *Client) SetTag(ctx context.Context, wanted NewTag, options ...WriteOption) (Tag, error) {
	w := newWriteConfig(options)
	if w != (writeConfig{author: w.author, reason: w.reason}) {
		return Tag{}, badArgument("SetTag accepts only the options Author and Reason")
	}
	fields := object{"replace": wanted.Replace}
	if wanted.At != "" {
		fields["revision"] = wanted.At
	}
	r, err := withJSON("PUT", tagTarget(wanted.Name, wanted.Prefix), fields)
	var tag Tag
	if err == nil {
		err = c.writeTree(ctx, "SetTag", r, options, &tag)
	}
	return tag, err
}

// Tags returns the tags of a prefix, and of the prefixes above and below it, newest revision first.
func (c *Client) Tags(ctx context.Context, prefix string) ([]Tag, error) {
	var listed struct{ Tags []Tag }
	err := c.members.callJSON(ctx, newRequest("GET", "/v1/tags?prefix="+quote(prefix)), usualPatience, usualAttempt, &listed)
	return listed.Tags, err
}

// DeleteTag removes a tag and reports whether it existed.
func (c *Client) DeleteTag(ctx context.Context, name, prefix string) (bool, error) {
	_, err := c.write(ctx, newRequest("DELETE", tagTarget(name, prefix)), writeConfig{})
	if err != nil && asError(err).Code == "tag-not-found" {
		return false, nil
	}
	return err == nil, err
}

func tagTarget(name, prefix string) string {
	return "/v1/tags/" + url.PathEscape(name) + "?prefix=" + quote(prefix)
}
