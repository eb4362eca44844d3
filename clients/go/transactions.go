package gavel

import (
	"bytes"
	"context"
	"encoding/base64"
	"encoding/json"
	"fmt"
)

// A Transaction runs Then if all conditions in If hold, and Else otherwise, at a single revision.
type Transaction struct {
	If         []Condition
	Then, Else []Operation
}

// An Outcome is the result of a transaction.
type Outcome struct {
	Succeeded bool // Succeeded is true if Then ran, and false if Else ran.
	Revision  int64
	Got       map[string]Entry // Got has the results of OpGet. Keys that do not exist are omitted.
}

// A Condition is an element of Transaction.If.
type Condition struct {
	name string
	text []byte
}

func newCondition(name string, fields object) Condition { return Condition{name, encodeObject(fields)} }

// Exists holds if the key exists. For the opposite, use RevisionIs with 0.
func Exists(key string) Condition { return newCondition(key, object{"key": key, "exists": true}) }

// RevisionIs holds if the key was last written at that revision. 0 means that it must not exist.
func RevisionIs(key string, revision int64) Condition {
	return newCondition(key, object{"key": key, "revision": revision})
}

// VersionIs holds if the key has that version. 0 means that it must not exist.
func VersionIs(key string, version int64) Condition {
	return newCondition(key, object{"key": key, "version": version})
}

// ValueIs holds if the key has that value.
func ValueIs(key string, value []byte) Condition {
	return Condition{key, withValue(object{"key": key}, value)}
}

// HeldWith holds if the lock is held with that fencing token.
func HeldWith(name string, token int64) Condition {
	return newCondition(name, object{"lock": name, "token": token})
}

// An Operation is an element of Transaction.Then or Transaction.Else.
type Operation struct {
	kind, key        string
	text             []byte
	hasInvalidOption bool // The operation was given an option that it does not accept.
}

// OpGet reads a key into Outcome.Got. It sees what the operations before it did.
func OpGet(key string) Operation {
	return Operation{"get", key, encodeObject(object{"key": key}), false}
}

// OpPut stores a value. It accepts the options ContentType, Ephemeral and ExpireAfter.
func OpPut(key string, value []byte, options ...WriteOption) Operation {
	w := newWriteConfig(options)
	fields := object{"key": key}
	if w.contentType != "" {
		fields["content_type"] = w.contentType
	}
	if w.session != nil {
		fields["session"] = w.session.id
	}
	if w.ttl != "" {
		fields["ttl"] = w.ttl
	}
	return Operation{"put", key, withValue(fields, value), w != writeConfig{contentType: w.contentType, session: w.session, ttl: w.ttl}}
}

// OpDelete removes a key. It accepts the option Recursive.
func OpDelete(key string, options ...WriteOption) Operation {
	w := newWriteConfig(options)
	return Operation{"delete", key, encodeObject(object{"key": key, "recursive": w.recursive}),
		w != writeConfig{recursive: w.recursive}}
}

// encodeObject cannot fail, because the fields are strings, numbers and booleans.
func encodeObject(fields object) []byte {
	text, _ := json.Marshal(fields)
	return text
}

// withValue encodes the value in place, because encoding/json would scan and copy it several times.
func withValue(fields object, value []byte) []byte {
	head := encodeObject(fields)
	head = append(head[:len(head)-1], `,"encoding":"base64","value":"`...)
	text := make([]byte, len(head)+base64.StdEncoding.EncodedLen(len(value))+len(`"}`))
	base64.StdEncoding.Encode(text[copy(text, head):], value)
	copy(text[len(text)-len(`"}`):], `"}`)
	return text
}

// Transact runs a transaction. It accepts the options Guard, Author and Reason. A failed condition is not an error.
func (c *Client) Transact(ctx context.Context, t Transaction, options ...WriteOption) (Outcome, error) {
	w := newWriteConfig(options)
	if w != (writeConfig{guard: w.guard, author: w.author, reason: w.reason}) {
		return Outcome{}, badArgument("Transact accepts only the options Guard, Author and Reason")
	}
	r, err := t.request()
	if err != nil {
		return Outcome{}, err
	}
	got, err := c.write(ctx, r, w)
	if err != nil {
		return Outcome{}, err
	}
	done, err := decodeTransaction(got.body)
	if err != nil {
		return Outcome{}, err
	}
	outcome := Outcome{done.succeeded, done.revision, map[string]Entry{}}
	for _, read := range done.reads {
		if read.Entry == nil {
			delete(outcome.Got, read.Key)
			continue
		}
		entry := *read.Entry
		if entry.Value == nil { // The response to a retry includes only values that are still current.
			if entry, err = c.get(ctx, entry.Key, fmt.Sprintf("?revision=%d", entry.Revision)); err != nil {
				return outcome, err
			}
		}
		outcome.Got[entry.Key] = entry
	}
	return outcome, nil
}

func (t Transaction) request() (*request, error) {
	// Joining the pieces at the end copies each value only once.
	var pieces [][]byte
	add := func(before string, text []byte) { pieces = append(pieces, []byte(before), text) }
	add(`{"if":[`, nil)
	for i, each := range t.If {
		if err := checkName(each.name); err != nil {
			return nil, err
		}
		add(commaBefore(i), each.text)
	}
	for _, branch := range []struct {
		name       string
		operations []Operation
	}{{"then", t.Then}, {"else", t.Else}} {
		add(`],"`+branch.name+`":[`, nil)
		for i, each := range branch.operations {
			if each.hasInvalidOption {
				return nil, badArgument("unsupported option for the %s operation on %s", each.kind, each.key)
			}
			if err := checkName(each.key); err != nil {
				return nil, err
			}
			add(commaBefore(i)+`{"`+each.kind+`":`, each.text)
			add("}", nil)
		}
	}
	add("]}", nil)
	r := newBatchable(callLane, "POST", "/v1/transactions?values=base64")
	r.body = bytes.Join(pieces, nil)
	r.header.Set("Content-Type", "application/json")
	return r, nil
}

func commaBefore(index int) string {
	if index == 0 {
		return ""
	}
	return ","
}
