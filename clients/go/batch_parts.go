package gavel

import (
	"bufio"
	"bytes"
	"errors"
	"strconv"
	"strings"
)

const largestPartHead = 64 << 10

var errMalformedPart = errors.New("the response to a batch is malformed")

// partSize returns at least the number of bytes that appendPart adds.
func partSize(r *request) int {
	size := len(r.method) + len(r.target) + len(r.body) + len("  HTTP/1.1\r\nContent-Length: 1234567890\r\n\r\n")
	for _, each := range r.header {
		size += len(each.name) + len(each.value) + len(": \r\n")
	}
	return size
}

// appendPart relies on the callers of Set, who reject values with line breaks.
func appendPart(body []byte, r *request) []byte {
	body = append(append(append(append(body, r.method...), ' '), r.target...), " HTTP/1.1\r\n"...)
	for _, each := range r.header {
		body = append(append(append(append(body, each.name...), ": "...), each.value...), "\r\n"...)
	}
	if r.method != "GET" {
		body = strconv.AppendInt(append(body, "Content-Length: "...), int64(len(r.body)), 10)
		body = append(body, "\r\n"...)
	}
	return append(append(body, "\r\n"...), r.body...)
}

// readPart reads one response, and returns the index of its request.
func readPart(in *bufio.Reader) (int, *response, error) {
	head, err := readHead(in)
	if err != nil {
		return 0, nil, err
	}
	// One allocation holds the response and its usual headers.
	got := &struct {
		response
		fields fields
		room   [8]field
	}{}
	got.fields, got.header = got.room[:0], &got.fields
	statusLine, rest, _ := strings.Cut(head, "\n")
	for line := ""; len(rest) > len("\r\n"); {
		line, rest, _ = strings.Cut(rest, "\n")
		name, value, _ := strings.Cut(line, ":")
		got.fields = append(got.fields, field{name, strings.Trim(value, " \t\r")})
	}
	if len(statusLine) < len("HTTP/1.1 200") || !strings.HasPrefix(statusLine, "HTTP/1.1 ") {
		return 0, nil, errMalformedPart
	}
	status, badStatus := strconv.ParseUint(statusLine[len("HTTP/1.1 "):len("HTTP/1.1 200")], 10, 16)
	index, badIndex := strconv.ParseUint(got.fields.Get("Gavel-Part"), 10, 16)
	length, badLength := strconv.ParseUint(either(got.fields.Get("Content-Length"), "0"), 10, 31)
	if badStatus != nil || badIndex != nil || badLength != nil {
		return 0, nil, errMalformedPart
	}
	got.status = int(status)
	got.body, err = readAll(in, int64(length), nil)
	return int(index), &got.response, err
}

// readHead reads up to and including the empty line.
func readHead(in *bufio.Reader) (string, error) {
	const end = "\r\n\r\n"
	for {
		buffered, _ := in.Peek(in.Buffered())
		if at := bytes.Index(buffered, []byte(end)); at >= 0 {
			head := string(buffered[:at+len(end)])
			in.Discard(len(head))
			return head, nil
		}
		if _, err := in.Peek(len(buffered) + 1); err == bufio.ErrBufferFull {
			return "", errMalformedPart
		} else if err != nil {
			return "", err
		}
	}
}
