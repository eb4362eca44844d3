package gavel

import (
	"context"
	"encoding/base64"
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
type Condition struct{ fields object }

// Exists holds if the key exists. For the opposite, use RevisionIs with 0.
func Exists(key string) Condition { return Condition{object{"key": key, "exists": true}} }

// RevisionIs holds if the key was last written at that revision. 0 means that it must not exist.
func RevisionIs(key string, revision int64) Condition {
	return Condition{object{"key": key, "revision": revision}}
}

// VersionIs holds if the key has that version. 0 means that it must not exist.
func VersionIs(key string, version int64) Condition {
	return Condition{object{"key": key, "version": version}}
}

// ValueIs holds if the key has that value.
func ValueIs(key string, value []byte) Condition { return Condition{withValue(key, value, "")} }

// HeldWith holds if the lock is held with that fencing token.
func HeldWith(name string, token int64) Condition {
	return Condition{object{"lock": name, "token": token}}
}

// An Operation is an element of Transaction.Then or Transaction.Else.
type Operation struct {
	kind             string
	fields           object
	hasInvalidOption bool // The operation was given an option that it does not accept.
}

// OpGet reads a key into Outcome.Got. It sees what the operations before it did.
func OpGet(key string) Operation { return Operation{kind: "get", fields: object{"key": key}} }

// OpPut stores a value. It accepts the options ContentType and Ephemeral.
func OpPut(key string, value []byte, options ...WriteOption) Operation {
	w := newWriteConfig(options)
	fields := withValue(key, value, w.contentType)
	if w.session != nil {
		fields["session"] = w.session.id
	}
	return Operation{"put", fields, w != writeConfig{contentType: w.contentType, session: w.session}}
}

// OpDelete removes a key. It accepts the option Recursive.
func OpDelete(key string, options ...WriteOption) Operation {
	w := newWriteConfig(options)
	return Operation{"delete", object{"key": key, "recursive": w.recursive}, w != writeConfig{recursive: w.recursive}}
}

func withValue(key string, value []byte, contentType string) object {
	fields := object{"key": key, "value": base64.StdEncoding.EncodeToString(value), "encoding": "base64"}
	if contentType != "" {
		fields["content_type"] = contentType
	}
	return fields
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
	var done struct {
		Succeeded bool
		Revision  int64
		Results   []struct {
			Get struct {
				Entry
				Exists bool
			}
		}
	}
	if err := c.write(ctx, r, w, &done); err != nil {
		return Outcome{}, err
	}
	outcome := Outcome{done.Succeeded, done.Revision, map[string]Entry{}}
	for _, result := range done.Results {
		entry := result.Get.Entry
		if !result.Get.Exists {
			delete(outcome.Got, entry.Key)
			continue
		}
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
	conditions := []object{}
	for _, each := range t.If {
		if err := checkNames(each.fields["key"], each.fields["lock"]); err != nil {
			return nil, err
		}
		conditions = append(conditions, each.fields)
	}
	document := object{"if": conditions}
	for name, branch := range map[string][]Operation{"then": t.Then, "else": t.Else} {
		operations := []object{}
		for _, each := range branch {
			if each.hasInvalidOption {
				return nil, badArgument("unsupported option for the %s operation on %s", each.kind, each.fields["key"])
			}
			if err := checkNames(each.fields["key"]); err != nil {
				return nil, err
			}
			operations = append(operations, object{each.kind: each.fields})
		}
		document[name] = operations
	}
	return withJSON("POST", "/v1/transactions?values=base64", document)
}
