package gavel

import (
	"bytes"
	"encoding/base64"
	"encoding/pem"
	"errors"
	"regexp"
	"strings"
)

// A block begins a line, or directly follows another block. One that was commented out does not match.
var pemBlock = regexp.MustCompile(`(?s)(?:^|[\r\n])[ \t\x{feff}]*-----BEGIN ([A-Z0-9 ]+)-----(.*?)-----END [A-Z0-9 ]+-----`)

// A pemFile has the usable blocks of a file. Package pem alone rejects indented and joined blocks, which the
// command line accepts.
type pemFile struct {
	path          string
	blocks        []byte // These are in canonical form.
	hasPassphrase bool
}

func readPEM(path string) (pemFile, error) {
	file := pemFile{path: path}
	text, err := readCredentialFile(path)
	for found := pemBlock.FindStringSubmatchIndex(text); found != nil; found = pemBlock.FindStringSubmatchIndex(text) {
		label, body := text[found[2]:found[3]], text[found[4]:found[5]]
		if strings.Contains(body, "-----BEGIN ") { // This block lacks its END line, but the next may be complete.
			text = text[found[4]:]
			continue
		}
		text = text[found[1]:]
		if strings.HasPrefix(label, "ENCRYPTED ") || strings.Contains(body, ",ENCRYPTED") {
			file.hasPassphrase = true
		} else if der, err := base64.StdEncoding.DecodeString(strings.Join(strings.Fields(body), "")); err == nil {
			file.blocks = append(file.blocks, pem.EncodeToMemory(&pem.Block{Type: label, Bytes: der})...)
		}
	}
	if strings.LastIndex(text, "-----BEGIN") > strings.LastIndex(text, "-----END") {
		err = badFile(path, errors.New("is cut short: its last block lacks the END line"))
	}
	return file, err
}

// has reports whether the label of a block ends with the given words.
func (f pemFile) has(label string) bool { return bytes.Contains(f.blocks, []byte(" "+label+"-----")) }

func (f pemFile) lacks(what string) error {
	return badFile(f.path, errors.New("contains no "+what+" in PEM format"))
}
