package gavel

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"log"
	"os"
	"path/filepath"
	"sync"
	"time"
)

const (
	cacheFileInterval = time.Second
	// leastAppended keeps a small file from being replaced at every save.
	leastAppended = 64 << 10
)

// A cacheFile stores the contents of one cache. It replaces only an empty file, or a cache of the same prefix.
type cacheFile struct {
	path, prefix string
	log          *log.Logger
	changed      chan struct{}

	mutex     sync.Mutex // This orders the writes, so that an older one cannot replace the last.
	isFailing bool
	written   *writtenFile // This is nil if the next save must replace the file.
}

// A writtenFile is the state in which the latest save has left the file.
type writtenFile struct {
	identity        os.FileInfo
	firstLine, size int64
	contents        Snapshot
}

// is also compares the size and the time, because another writer's file may have reused the inode.
func (w *writtenFile) is(info os.FileInfo, err error) bool {
	return err == nil && os.SameFile(info, w.identity) && info.Size() == w.size &&
		info.ModTime().Equal(w.identity.ModTime())
}

// load reports whether the file was usable. It fails if the file must not be replaced.
func (f *cacheFile) load() (Snapshot, bool, error) {
	text, exists, err := f.readOwn()
	if !exists || err != nil {
		return Snapshot{}, false, err
	}
	contents, err := parseCacheFile(text, f.prefix)
	if err != nil {
		f.log.Printf("gavel: ignoring the cache file %s: %v", f.path, err)
	}
	return contents, err == nil, nil
}

func (f *cacheFile) readOwn() (text []byte, exists bool, err error) {
	var saved []byte
	info, err := os.Stat(f.path)
	if err == nil && info.Mode().IsRegular() {
		saved, err = os.ReadFile(f.path)
	}
	switch text = bytes.TrimLeft(bytes.TrimPrefix(saved, []byte("\ufeff")), whiteSpace); {
	case errors.Is(err, fs.ErrNotExist):
		return nil, false, nil
	case err != nil:
		return nil, true, badFile(f.path, err)
	case !info.Mode().IsRegular() || !isCacheFileOf(text, f.prefix):
		return nil, true, badFile(f.path, fmt.Errorf("is not a cache file of the prefix %q: choose another path, or remove it", f.prefix))
	}
	return text, true, nil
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
	var err error
	if current := contents(); !f.append(current) {
		f.written, err = f.replace(current)
	}
	if err != nil && !f.isFailing {
		f.log.Printf("gavel: cannot write the cache file %s: %v", f.path, err)
	}
	if f.isFailing = err != nil; f.isFailing {
		signal(f.changed)
	}
}

// append adds the changes since the latest save. If it returns false, the file must be replaced.
func (f *cacheFile) append(contents Snapshot) bool {
	w := f.written
	// The path is checked before it is opened, because that would block on a pipe.
	if w == nil || w.contents.load != contents.load || !w.is(os.Stat(f.path)) {
		return false
	}
	if w.contents == contents {
		return true
	}
	line := encodeChanges(w.contents, contents)
	if appended := w.size - w.firstLine + int64(len(line)); appended > w.firstLine && appended > leastAppended {
		return false
	}
	file, err := os.OpenFile(f.path, os.O_WRONLY|os.O_APPEND, 0)
	if err != nil {
		return false
	}
	defer file.Close()
	if !w.is(file.Stat()) || writeDurably(file, line) != nil {
		return false
	}
	w.size, w.contents = w.size+int64(len(line)), contents
	w.identity, err = file.Stat()
	return err == nil
}

func (f *cacheFile) replace(contents Snapshot) (*writtenFile, error) {
	if _, _, err := f.readOwn(); err != nil {
		return nil, err
	}
	target := followLinks(f.path)
	temporary, err := os.CreateTemp(filepath.Dir(target), "."+filepath.Base(target)+".*")
	if err != nil {
		return nil, err
	}
	line := encodeFirstLine(contents, f.prefix)
	written := &writtenFile{firstLine: int64(len(line)), size: int64(len(line)), contents: contents}
	if err = writeDurably(temporary, line); err == nil {
		written.identity, err = temporary.Stat()
	}
	if closeErr := temporary.Close(); err == nil {
		err = closeErr
	}
	if err == nil {
		err = os.Rename(temporary.Name(), target)
	}
	if err != nil {
		os.Remove(temporary.Name())
		return nil, err
	}
	return written, nil
}

func writeDurably(file *os.File, line []byte) error {
	if _, err := file.Write(line); err != nil {
		return err
	}
	return file.Sync()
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
