package gavel

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"log"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"sync"
	"time"
)

const (
	cacheFileFormat   = 1
	cacheFileInterval = time.Second
)

// A cacheDocument has the same form in the libraries of all languages.
type cacheDocument struct {
	Format   int     `json:"format"`
	Prefix   *string `json:"prefix"`
	Revision *int64  `json:"revision"`
	Entries  []Entry `json:"entries"`
}

// Every library begins the file like this, so a corrupt one can still be recognised.
var cacheFileHead = regexp.MustCompile(`^\{\s*"format":\s*\d+,\s*"prefix":\s*("(?:[^"\\]|\\.)*"),\s*"revision":`)

// A cacheFile stores the contents of one cache. It replaces only an empty file, or a cache of the same prefix.
type cacheFile struct {
	path, prefix string
	log          *log.Logger
	changed      chan struct{}

	mutex     sync.Mutex // This orders the writes, so that an older one cannot replace the last.
	isFailing bool
}

// load reports whether the file was usable. It fails if the file must not be replaced.
func (f *cacheFile) load() (Snapshot, bool, error) {
	text, exists, err := f.readOwn()
	if !exists || err != nil {
		return Snapshot{}, false, err
	}
	contents, err := f.parse(text)
	if err != nil {
		f.log.Printf("gavel: ignoring the cache file %s: %v", f.path, err)
	}
	return contents, err == nil, nil
}

func (f *cacheFile) readOwn() (text string, exists bool, err error) {
	var saved []byte
	info, err := os.Stat(f.path)
	if err == nil && info.Mode().IsRegular() {
		saved, err = os.ReadFile(f.path)
	}
	switch text = trimmedText(saved); {
	case errors.Is(err, fs.ErrNotExist):
		return "", false, nil
	case err != nil:
		return "", true, badFile(f.path, err)
	case !info.Mode().IsRegular() || !f.isOwn(text):
		return "", true, badFile(f.path, fmt.Errorf("is not a cache file of the prefix %q: choose another path, or remove it", f.prefix))
	}
	return text, true, nil
}

func (f *cacheFile) isOwn(text string) bool {
	if head := cacheFileHead.FindStringSubmatch(text); head != nil {
		var prefix string
		return json.Unmarshal([]byte(head[1]), &prefix) == nil && prefix == f.prefix
	}
	_, err := f.parse(text)
	return err == nil || text == ""
}

func (f *cacheFile) parse(text string) (Snapshot, error) {
	var document cacheDocument
	switch err := json.Unmarshal([]byte(text), &document); {
	case err != nil:
		return Snapshot{}, err
	case document.Format != cacheFileFormat || document.Prefix == nil || document.Revision == nil || document.Entries == nil:
		return Snapshot{}, fmt.Errorf("it is not a cache file of format %d", cacheFileFormat)
	case *document.Prefix != f.prefix:
		return Snapshot{}, fmt.Errorf("it is for the prefix %q, not %q", *document.Prefix, f.prefix)
	}
	contents := Snapshot{*document.Revision, map[string]Entry{}}
	for _, entry := range document.Entries {
		if entry.Key == "" || !strings.HasPrefix(entry.Key, f.prefix) || entry.Value == nil {
			return Snapshot{}, fmt.Errorf("its entry for %q is invalid", entry.Key)
		}
		contents.entries[entry.Key] = entry
	}
	return contents, nil
}

// saveChanges saves the contents after each change, at most once in an interval.
func (f *cacheFile) saveChanges(ctx context.Context, contents func() Snapshot) {
	for pause(ctx, forever, f.changed) == nil {
		f.save(ctx, contents)
		pause(ctx, cacheFileInterval, nil)
	}
}

// save does nothing once ctx is done, so no write begins after the cache was closed.
func (f *cacheFile) save(ctx context.Context, contents func() Snapshot) {
	f.mutex.Lock()
	defer f.mutex.Unlock()
	if ctx.Err() != nil {
		return
	}
	select {
	case <-f.changed: // This write includes the change.
	default:
	}
	err := f.write(contents())
	if err != nil && !f.isFailing {
		f.log.Printf("gavel: cannot write the cache file %s: %v", f.path, err)
	}
	if f.isFailing = err != nil; f.isFailing {
		signal(f.changed)
	}
}

func (f *cacheFile) write(contents Snapshot) error {
	if _, _, err := f.readOwn(); err != nil {
		return err
	}
	target := followLinks(f.path)
	temporary, err := os.CreateTemp(filepath.Dir(target), "."+filepath.Base(target)+".*")
	if err != nil {
		return err
	}
	err = json.NewEncoder(temporary).Encode(cacheDocument{cacheFileFormat, &f.prefix, &contents.revision, contents.sorted()})
	if err == nil {
		err = temporary.Sync()
	}
	if closeErr := temporary.Close(); err == nil {
		err = closeErr
	}
	if err == nil {
		err = os.Rename(temporary.Name(), target)
	}
	if err != nil {
		os.Remove(temporary.Name())
	}
	return err
}

// followLinks also follows a link whose target is missing, unlike filepath.EvalSymlinks.
func followLinks(path string) string {
	target, err := os.Readlink(path)
	if err != nil {
		return path
	}
	if folder, err := filepath.EvalSymlinks(filepath.Dir(path)); err == nil && !filepath.IsAbs(target) {
		target = filepath.Join(folder, target)
	}
	return followLinks(target)
}
