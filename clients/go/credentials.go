package gavel

import (
	"bytes"
	"context"
	"crypto/tls"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"time"
	"unicode/utf8"
)

// renewalTime is how long a call waits for new credentials after a member has rejected ones that had worked.
const renewalTime = 3 * time.Second

var (
	errEmptyFile = errors.New("is empty")
	errNotText   = errors.New("is not UTF-8 text")
)

// credentials holds the files that authenticate a client. They are checked at each use, so they can be renewed at
// any time.
type credentials struct {
	token     tokenFile
	jwt       jwtFile
	tls       tlsFiles
	hasWorked atomic.Bool

	mutex      sync.Mutex
	rejected   identity
	rejectedAt time.Time
}

// An identity is what a request presented to a member.
type identity struct{ token, certificate string }

func credentialsOf(s Settings, jwtPath string, env *environment) (*credentials, error) {
	names := "TokenFile and JWTFile"
	if s.TokenFile == "" && jwtPath == "" {
		s.TokenFile, jwtPath = env.get("GAVEL_TOKEN_FILE"), env.get("GAVEL_JWT_FILE")
		names = "GAVEL_TOKEN_FILE and GAVEL_JWT_FILE"
	}
	if s.TokenFile != "" && jwtPath != "" {
		return nil, badArgument("%s cannot be used together", names)
	}
	if s.Cert == "" {
		s.Cert, s.CertKey = env.get("GAVEL_CERT"), env.or(s.CertKey, "GAVEL_CERT_KEY")
	}
	return &credentials{
		token: tokenFile{path: absolute(s.TokenFile), log: s.Log},
		jwt:   jwtFile{path: absolute(jwtPath)},
		tls: tlsFiles{ca: absolute(env.or(s.CA, "GAVEL_CA")), cert: absolute(s.Cert),
			key: absolute(s.CertKey)},
	}, nil
}

func (c *credentials) hasToken() bool { return c.token.path != "" || c.jwt.path != "" }

// absolute resolves a path, because the files are read repeatedly and the program may change its directory.
func absolute(path string) string {
	if whole, err := filepath.Abs(path); err == nil && path != "" {
		return whole
	}
	return path
}

// rejection returns the error for a response that the credentials have caused. The error is transient if the files
// have been renewed.
func (c *credentials) rejection(ctx context.Context, r *request, refusal *Error) error {
	end := c.renewalEnd(r.identity)
	for !c.differFrom(r.identity) {
		if c.token.wasEmpty(r.identity.token) {
			return badFile(c.token.path, errors.New("is empty, and the cluster denies the request without an access token"))
		}
		if r.failsFast || c.jwt.path != "" || !c.hasWorked.Load() || time.Until(end) <= 0 {
			if jwtForm.MatchString(r.identity.token) {
				return badFile(c.token.path, errors.New("contains a JWT, not an access token; use JWTFile or GAVEL_JWT_FILE"))
			}
			if r.identity.token != "" && !tokenForm.MatchString(r.identity.token) {
				return badFile(c.token.path, errors.New("must contain exactly one token of the form gavel_ID_SECRET"))
			}
			return refusal
		}
		if err := pause(ctx, firstPause, nil); err != nil {
			return err
		}
	}
	refusal.kind = ErrUnavailable
	return refusal
}

// renewalEnd counts from the first rejection, so that consecutive calls do not each wait again.
func (c *credentials) renewalEnd(rejected identity) time.Time {
	c.mutex.Lock()
	defer c.mutex.Unlock()
	if c.rejected != rejected {
		c.rejected, c.rejectedAt = rejected, time.Now()
	}
	return c.rejectedAt.Add(renewalTime)
}

// differFrom ignores errors, because a file that was used once always has last good contents.
func (c *credentials) differFrom(used identity) bool {
	var current identity
	current.token, _ = c.token.read()
	if used.certificate != "" {
		pair, _ := c.tls.keyPair()
		current.certificate = leafOf(pair)
	}
	return current != used
}

func leafOf(pair *tls.Certificate) string {
	if pair == nil {
		return ""
	}
	return string(pair.Certificate[0])
}

// fileReads spares a busy client the read of a token's file for each request.
type fileReads struct {
	info os.FileInfo
	at   time.Time
}

// isDue records that the file is read if it returns true. A change need not show in the time of modification, if it
// closely follows another or the writer sets that time. An unchanged time is therefore trusted only if it is old, and
// only briefly.
func (r *fileReads) isDue(path string) bool {
	info, err := os.Stat(path)
	if err != nil {
		return true
	}
	if !info.Mode().IsRegular() {
		return false // A pipe can be read only once.
	}
	if r.info != nil && os.SameFile(info, r.info) && info.Size() == r.info.Size() && info.ModTime().Equal(r.info.ModTime()) &&
		r.at.Sub(info.ModTime()) > 2*time.Second && time.Since(r.at) < firstPause {
		return false
	}
	r.info, r.at = info, time.Now()
	return true
}

// readCredentialFile returns the text of a file that must not be empty.
func readCredentialFile(path string) (string, error) {
	saved, err := os.ReadFile(path)
	if err != nil {
		return "", badFile(path, err)
	}
	if !utf8.Valid(saved) || bytes.IndexByte(saved, 0) >= 0 {
		return "", badFile(path, errNotText)
	}
	text := trimmedText(saved)
	if text == "" {
		return "", badFile(path, errEmptyFile)
	}
	return text, nil
}

// trimmedText returns the text of a file without its byte order mark and surrounding white space.
func trimmedText(saved []byte) string {
	return strings.TrimSpace(strings.TrimPrefix(string(saved), "\ufeff"))
}

func badFile(path string, cause error) error {
	if jwtInPath.MatchString(path) {
		return failure(nil, "bad-file", "expected the path of a credential file, not its content")
	}
	detail := path + " " + cause.Error()
	if unreadable := (*fs.PathError)(nil); errors.As(cause, &unreadable) {
		detail = path + " cannot be read: " + unreadable.Err.Error()
	}
	return &Error{Code: "bad-file", Detail: detail, cause: cause}
}
