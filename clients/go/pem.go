package gavel

import (
	"bytes"
	"encoding/pem"
	"errors"
	"fmt"
	"strings"
)

// A pemFile has the usable blocks of a file.
type pemFile struct {
	path          string
	blocks        []byte // These are in canonical form.
	hasPassphrase bool
}

func readPEM(path string) (pemFile, error) {
	file := pemFile{path: path}
	text, err := readCredentialFile(path)
	if errors.Is(err, errNotText) {
		return file, badFile(path, fmt.Errorf("%w in PEM format", errNotText))
	} else if err != nil {
		return file, err
	}
	text = strings.ReplaceAll(text, "\n\ufeff", "\n") // Concatenated files keep their byte order marks.
	read := 0
	for block, rest := pem.Decode([]byte(text)); block != nil; block, rest = pem.Decode(rest) {
		read++
		if strings.HasPrefix(block.Type, "ENCRYPTED ") || strings.Contains(block.Headers["Proc-Type"], "ENCRYPTED") {
			file.hasPassphrase = true
		} else {
			file.blocks = append(file.blocks, pem.EncodeToMemory(block)...)
		}
	}
	// Decode silently skips a block that it cannot read.
	for _, mark := range []string{"-----BEGIN", "-----END"} {
		if expected := strings.Count(text, mark); read < expected {
			return file, badFile(path, fmt.Errorf("has an incomplete or malformed PEM block (read %d of %d); "+
				"each BEGIN and END must be on its own line, without indentation", read, expected))
		}
	}
	return file, nil
}

// has reports whether the label of a block ends with the given words.
func (f pemFile) has(label string) bool { return bytes.Contains(f.blocks, []byte(" "+label+"-----")) }

func (f pemFile) lacks(what string) error {
	return badFile(f.path, errors.New("contains no "+what+" in PEM format"))
}
