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

// A cacheFile stores the contents of one cache. Its failures are only warnings.
type cacheFile struct {
	path, prefix string
	log          *log.Logger
	changed      chan struct{}

	mutex     sync.Mutex // This orders the writes, so that an older one cannot replace the last.
	isFailing bool
}

// load reports whether the file was usable.
func (f *cacheFile) load() (Snapshot, bool) {
	contents, err := f.read()
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		f.log.Printf("gavel: ignoring the cache file %s: %v", f.path, err)
	}
	return contents, err == nil
}

func (f *cacheFile) read() (Snapshot, error) {
	saved, err := os.ReadFile(f.path)
	if err != nil {
		return Snapshot{}, err
	}
	var document cacheDocument
	switch err := json.Unmarshal([]byte(decodeText(saved)), &document); {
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
	err := f.write(contents())
	if err != nil && !f.isFailing {
		f.log.Printf("gavel: cannot write the cache file %s: %v", f.path, err)
	}
	if f.isFailing = err != nil; f.isFailing {
		signal(f.changed)
	}
}

func (f *cacheFile) write(contents Snapshot) error {
	temporary, err := os.CreateTemp(filepath.Dir(f.path), "."+filepath.Base(f.path)+".*")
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
		err = os.Rename(temporary.Name(), f.path)
	}
	if err != nil {
		os.Remove(temporary.Name())
	}
	return err
}
