package gavel

import (
	"errors"
	"log"
	"regexp"
	"strings"
	"sync"
)

var tokenForm = regexp.MustCompile(`(?i)^gavel_[0-9a-f]{16}_[0-9a-f]{32,128}$`)

// A tokenFile reads an access token. While the file is being rewritten, it returns the last good one.
type tokenFile struct {
	path    string
	log     *log.Logger
	warning sync.Once
	mutex   sync.Mutex
	last    string
	reads   fileReads
}

// read returns "" if no file is configured, or if it has always been empty. An open cluster needs no token.
func (f *tokenFile) read() (string, error) {
	if f.path == "" {
		return "", nil
	}
	f.mutex.Lock()
	defer f.mutex.Unlock()
	if !f.reads.isDue(f.path) && f.last != "" {
		return f.last, nil
	}
	token, err := readCredentialFile(f.path)
	if strings.IndexFunc(token, func(r rune) bool { return r < ' ' || r > '~' }) >= 0 {
		err = badFile(f.path, errors.New("must contain only an access token, on one line"))
	}
	switch {
	case errors.Is(err, errEmptyFile) && f.last == "":
		f.warning.Do(func() { f.log.Printf("gavel: %s is empty, so no access token is sent", f.path) })
	case err != nil && f.last == "":
		return "", err
	case err != nil || token == f.last:
	case tokenForm.MatchString(token):
		f.last = strings.ToLower(token)
	case !tokenForm.MatchString(f.last):
		f.last = token // A proxy may accept tokens of another form.
	}
	return f.last, nil
}

// wasEmpty reports whether a request had no token although a file is configured.
func (f *tokenFile) wasEmpty(sent string) bool { return f.path != "" && sent == "" }
