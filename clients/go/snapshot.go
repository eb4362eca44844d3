package gavel

import (
	"bytes"
	"sort"
)

// A Snapshot is the immutable contents of a Cache at one revision. Its methods return copies of the values.
type Snapshot struct {
	revision int64
	entries  map[string]Entry
}

// Revision returns the revision at which the prefix had these contents.
func (s Snapshot) Revision() int64 { return s.revision }

// Len returns the number of keys.
func (s Snapshot) Len() int { return len(s.entries) }

// Get returns the entry for a full key, and whether it exists.
func (s Snapshot) Get(key string) (Entry, bool) {
	entry, exists := s.entries[key]
	entry.Value = cloneBytes(entry.Value)
	return entry, exists
}

// Entries returns all entries, sorted by key.
func (s Snapshot) Entries() []Entry {
	entries := s.sorted()
	for i := range entries {
		entries[i].Value = cloneBytes(entries[i].Value)
	}
	return entries
}

// sorted is like Entries, but shares the values.
func (s Snapshot) sorted() []Entry {
	entries := make([]Entry, 0, len(s.entries))
	for _, entry := range s.entries {
		entries = append(entries, entry)
	}
	sort.Slice(entries, func(i, j int) bool { return entries[i].Key < entries[j].Key })
	return entries
}

// apply modifies the snapshot, so it must not have been handed out.
func (s *Snapshot) apply(update Update) {
	s.revision = update.Revision
	for _, change := range update.Changes {
		if change.Entry == nil {
			delete(s.entries, change.Key)
			continue
		}
		entry := *change.Entry
		entry.Value = cloneBytes(entry.Value)
		s.entries[change.Key] = entry
	}
}

func (s Snapshot) clone() Snapshot {
	entries := make(map[string]Entry, len(s.entries))
	for key, entry := range s.entries {
		entries[key] = entry
	}
	return Snapshot{s.revision, entries}
}

// changesSince returns the difference, sorted by key. It compares the values too, because a restored cluster
// can use a revision again.
func (s Snapshot) changesSince(old Snapshot) (changes []Change) {
	for key, now := range s.entries {
		then, existed := old.entries[key]
		if !existed || then.Revision != now.Revision || then.ContentType != now.ContentType || !bytes.Equal(then.Value, now.Value) {
			entry, _ := s.Get(key)
			changes = append(changes, Change{key, &entry})
		}
	}
	for key := range old.entries {
		if _, exists := s.entries[key]; !exists {
			changes = append(changes, Change{Key: key})
		}
	}
	sort.Slice(changes, func(i, j int) bool { return changes[i].Key < changes[j].Key })
	return changes
}

func cloneBytes(value []byte) []byte { return append(value[:0:0], value...) }
