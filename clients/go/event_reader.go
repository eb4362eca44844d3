package gavel

import (
	"bufio"
	"bytes"
	"errors"
	"io"
	"time"
)

// longestLine exceeds the event of the largest value.
const longestLine = 64 << 20

// An eventReader parses the Server-Sent Events of a watch, in the form in which a member writes them.
type eventReader struct {
	in         *bufio.Reader
	long       []byte // This collects a line that exceeds the buffer.
	likelyType string
}

// A message is a whole revision, a bookmark or a comment. A comment has the revision 0.
type message struct {
	events         []event
	revision       int64
	isConfirmed    bool
	confirmedAfter time.Duration // This counts from when the member received the request.
}

func newEventReader(from io.Reader) *eventReader {
	return &eventReader{in: bufio.NewReaderSize(from, 32<<10)}
}

// isDrained reports whether all that has been received has been parsed.
func (r *eventReader) isDrained() bool { return r.in.Buffered() == 0 }

// next returns errInterrupted for an event that ends the stream, and for one that it cannot decode.
func (r *eventReader) next() (m message, _ error) {
	for kind, isInEvent := "", false; ; {
		line, err := r.line()
		if err != nil {
			return message{}, err
		}
		name, value, _ := bytes.Cut(line, []byte(":"))
		value = bytes.TrimPrefix(value, []byte(" "))
		switch string(name) {
		case "event":
			kind, isInEvent = string(value), true
		case "data":
			if kind == "access" || kind == "reset" || r.decode(kind, value, &m) != nil {
				return message{}, errInterrupted
			}
		case "id":
			m.revision = revisionOf(string(value))
		case "":
			if len(line) == 0 {
				kind, isInEvent = "", false
			}
			if !isInEvent && (m.revision != 0 || len(m.events) == 0) {
				return m, nil
			}
		}
	}
}

func (r *eventReader) decode(kind string, data []byte, into *message) error {
	switch kind {
	case "put", "delete":
		e := event{Entry: &Entry{}, isPut: kind == "put"}
		err := readJSON(data, func(j *jsonReader, name []byte) { j.eventField(name, &e, r.likelyType) })
		into.events, r.likelyType = append(into.events, e), e.ContentType
		return err
	case "bookmark":
		return readJSON(data, func(j *jsonReader, name []byte) {
			if string(name) == "confirmed_ms" {
				into.isConfirmed, into.confirmedAfter = true, time.Duration(j.integer())*time.Millisecond
			} else {
				j.skip()
			}
		})
	}
	return nil
}

// line returns a slice that is valid until the next call.
func (r *eventReader) line() ([]byte, error) {
	line, err := r.in.ReadSlice('\n')
	if errors.Is(err, bufio.ErrBufferFull) {
		for r.long = append(r.long[:0], line...); errors.Is(err, bufio.ErrBufferFull); r.long = append(r.long, line...) {
			if len(r.long) > longestLine {
				return nil, errInterrupted
			}
			line, err = r.in.ReadSlice('\n')
		}
		line = r.long
	} else if bytes.HasPrefix(line, []byte("event: bookmark")) {
		r.long = nil // An idle stream does not keep the memory of its largest value.
	}
	return bytes.TrimRight(line, "\r\n"), err
}
