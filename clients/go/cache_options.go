package gavel

import "time"

// A CacheOption configures OpenCache.
type CacheOption func(*cacheConfig)

type cacheConfig struct {
	onChange func(*Cache, []Change, int64)
	onState  func(*Cache, CacheState)
	path     string
	timeout  time.Duration
}

// OnChange sets a function that gets the changes of each revision, in order, after they are visible. After a
// reload it gets the difference in one call. It is not called for the initial contents.
//
// The cache does not advance while the function runs, so a blocked one makes it stale. A panic is logged, and the
// cache continues. The function may call the client and the cache, including Close.
func OnChange(report func(cache *Cache, changes []Change, revision int64)) CacheOption {
	return func(c *cacheConfig) { c.onChange = report }
}

// OnState sets a function that gets each transition of the state, in order. It may run at the same time as the
// function of OnChange.
func OnState(report func(cache *Cache, state CacheState)) CacheOption {
	return func(c *cacheConfig) { c.onState = report }
}

// CacheFile keeps a copy of the contents in a file, so that a program can start during an outage. If the file is
// valid and the cluster provides no snapshot within 2 s, the cache starts from the file, stale.
//
// The file is replaced atomically after the first load, with mode 0600. Changes are appended at most once a second, and
// by Close, until they outweigh the rest and the file is replaced again. A corrupt file and a failed write are logged
// as warnings. If the file is neither empty nor a cache of this prefix, OpenCache fails with the code "bad-file".
func CacheFile(path string) CacheOption { return func(c *cacheConfig) { c.path = absolute(path) } }

// OpenTimeout limits the wait for the first snapshot. The default is 15 s.
func OpenTimeout(d time.Duration) CacheOption { return func(c *cacheConfig) { c.timeout = d } }
