package gavel

import (
	"errors"
	"regexp"
	"sync"
)

const longestJWT = 16 << 10

var (
	jwtForm   = regexp.MustCompile(`^[\w=-]+\.[\w=-]+\.[\w=-]+$`)
	jwtInPath = regexp.MustCompile(`eyJ[\w=-]+\.eyJ`)
)

// A jwtFile reads a JSON Web Token. While the file is being rewritten, it returns the last good one.
type jwtFile struct {
	path  string
	mutex sync.Mutex
	last  string
	reads fileReads
}

func (f *jwtFile) read() (string, error) {
	f.mutex.Lock()
	defer f.mutex.Unlock()
	if !f.reads.isDue(f.path) && f.last != "" {
		return f.last, nil
	}
	text, err := readCredentialFile(f.path)
	switch {
	case err != nil || text == f.last:
	case len(text) <= longestJWT && jwtForm.MatchString(text):
		f.last = text
	default:
		err = badFile(f.path, errors.New("must contain exactly one JWT of at most 16 KiB"))
	}
	if f.last == "" {
		return "", err
	}
	return f.last, nil
}
