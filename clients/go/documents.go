package gavel

// This file decodes the responses that are frequent or large.

// entryField reads the value of a field into the entry, or skips it.
func (j *jsonReader) entryField(name []byte, into *Entry, likelyType string) {
	switch string(name) {
	case "key":
		into.Key = j.string()
	case "value":
		into.Value = j.base64()
	case "content_type":
		into.ContentType = j.stringLike(likelyType)
	case "revision":
		into.Revision = j.integer()
	case "version":
		into.Version = j.integer()
	case "ttl":
		var err error
		if into.TTL, err = parseKeyTTL(j.string()); err != nil {
			j.fail()
		}
	default:
		j.skip()
	}
}

// entries allocates each entry separately, so that a cache does not keep a whole page for one key. It returns nil only
// for null.
func (j *jsonReader) entries() []*Entry {
	if j.takeWord("null") {
		return nil
	}
	entries, known, likelyType := []*Entry{}, layout{}, ""
	j.array(func() {
		entry := &Entry{}
		j.objectLike(&known, func(name []byte) { j.entryField(name, entry, likelyType) })
		entries, likelyType = append(entries, entry), entry.ContentType
	})
	return entries
}

func decodeRevision(text []byte) (revision int64, err error) {
	err = readJSON(text, func(j *jsonReader, name []byte) {
		if string(name) == "revision" {
			revision = j.integer()
		} else {
			j.skip()
		}
	})
	return revision, err
}

type page struct {
	revision   int64
	entries    []*Entry
	nextCursor string
}

func decodePage(text []byte) (p page, err error) {
	err = readJSON(text, func(j *jsonReader, name []byte) {
		switch string(name) {
		case "revision":
			p.revision = j.integer()
		case "items":
			p.entries = j.entries()
		case "next_cursor":
			p.nextCursor = j.string()
		default:
			j.skip()
		}
	})
	return p, err
}

// An event is a put or a deletion. The entry of a deletion has only the key and the revision.
type event struct {
	*Entry
	isPut    bool
	isExpiry bool
	isShared bool // Several subscribers have the entry, so none may modify it.
}

func (j *jsonReader) eventField(name []byte, into *event, likelyType string) {
	switch string(name) {
	case "event":
		into.isPut = j.stringLike("put") == "put"
	case "expired":
		into.isExpiry = j.boolean()
	default:
		j.entryField(name, into.Entry, likelyType)
	}
}

type pollResponse struct {
	position string
	hasMore  bool
	events   []event
}

func decodePoll(text []byte) (p pollResponse, err error) {
	err = readJSON(text, func(j *jsonReader, name []byte) {
		switch string(name) {
		case "position":
			p.position = j.string()
		case "more":
			p.hasMore = j.boolean()
		case "events":
			known, likelyType := layout{}, ""
			j.array(func() {
				e := event{Entry: &Entry{}}
				j.objectLike(&known, func(name []byte) { j.eventField(name, &e, likelyType) })
				p.events, likelyType = append(p.events, e), e.ContentType
			})
		default:
			j.skip()
		}
	})
	return p, err
}

type transactionResponse struct {
	succeeded bool
	revision  int64
	reads     []Change // A key that does not exist has no entry.
}

func decodeTransaction(text []byte) (t transactionResponse, err error) {
	err = readJSON(text, func(j *jsonReader, name []byte) {
		switch string(name) {
		case "succeeded":
			t.succeeded = j.boolean()
		case "revision":
			t.revision = j.integer()
		case "results":
			j.array(func() {
				j.object(func(kind []byte) {
					if string(kind) == "get" {
						t.reads = append(t.reads, j.read())
					} else {
						j.skip()
					}
				})
			})
		default:
			j.skip()
		}
	})
	return t, err
}

func (j *jsonReader) read() Change {
	entry, exists := &Entry{}, false
	j.object(func(name []byte) {
		if string(name) == "exists" {
			exists = j.boolean()
		} else {
			j.entryField(name, entry, "")
		}
	})
	if !exists {
		return Change{Key: entry.Key}
	}
	return Change{Key: entry.Key, Entry: entry}
}
