package gavel

// A Snapshot is the immutable contents of a Cache at one revision. Its methods return copies of the values.
type Snapshot struct {
	revision int64
	root     *node
	load     int // This counts the cache's loads from the cluster.
}

// Revision returns the revision at which the prefix had these contents.
func (s Snapshot) Revision() int64 { return s.revision }

// Len returns the number of keys.
func (s Snapshot) Len() int { return s.root.len() }

// Get returns the entry for a full key, and whether it exists.
func (s Snapshot) Get(key string) (Entry, bool) {
	if entry := s.root.get(key); entry != nil {
		return *entry.clone(), true
	}
	return Entry{}, false
}

// Entries returns all entries, sorted by key.
func (s Snapshot) Entries() []Entry {
	entries := make([]Entry, 0, s.Len())
	s.root.forEach(func(entry *Entry) { entries = append(entries, *entry.clone()) })
	return entries
}

// with keeps the entries of the update, so nobody may modify them.
func (s Snapshot) with(update Update) Snapshot {
	s.revision = update.Revision
	for _, change := range update.Changes {
		s.root = s.root.with(change.Key, change.Entry)
	}
	return s
}
