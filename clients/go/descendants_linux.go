package gavel

import (
	"bytes"
	"os"
	"strconv"
	"sync"
	"syscall"
	"time"
)

// mostSearches bounds the search for descendants, because this process may keep starting new ones.
const mostSearches = 10

// recordReuseTime lets thousands of locks that are lost together share one search.
const recordReuseTime = 10 * time.Millisecond

// A process includes its start time, because its ID may be reused.
type process struct {
	pid     int
	started string
}

// A family maps each child of this process to the descendants of that child.
type family map[process][]process

// records has the family of this process as it was at each loss or cancellation, until that lock is released.
var records = struct {
	sync.Mutex
	byHold   map[*hold][]family
	latest   family
	latestAt time.Time
}{byHold: map[*hold][]family{}}

// recordDescendants must precede the cancellation of the work. The cancellation of a command kills only that
// process, and its children are then no longer descendants of this one.
func recordDescendants(l *hold) {
	records.Lock()
	defer records.Unlock()
	if time.Since(records.latestAt) > recordReuseTime {
		children := childrenByParent()
		records.latest = family{}
		for _, child := range children[os.Getpid()] {
			records.latest[child] = descendantsOf(child.pid, children)
		}
		records.latestAt = time.Now()
	}
	records.byHold[l] = append(records.byHold[l], records.latest)
}

// killOrphans kills the descendants of those children that have exited since they were recorded. The other children
// may belong to unrelated work.
func killOrphans(l *hold) {
	records.Lock()
	recorded := records.byHold[l]
	records.Unlock()
	killTrees(orphansOf(recorded))
	records.Lock()
	defer records.Unlock()
	delete(records.byHold, l)
}

// killDescendants includes the orphans of all lost locks.
func killDescendants() {
	records.Lock()
	defer records.Unlock()
	roots := []int{os.Getpid()}
	for _, recorded := range records.byHold {
		roots = append(roots, orphansOf(recorded)...)
	}
	killTrees(roots)
}

func orphansOf(families []family) (pids []int) {
	for _, each := range families {
		pids = append(pids, each.orphans()...)
	}
	return pids
}

func (f family) orphans() (pids []int) {
	for child, descendants := range f {
		if len(descendants) == 0 || child.isRunning() {
			continue
		}
		for _, each := range descendants {
			if each.isRunning() {
				pids = append(pids, each.pid)
			}
		}
	}
	return pids
}

// killTrees kills the roots and their descendants, except this process. It first stops them all. Otherwise one could
// start a child that loses its parent, and so is never found.
func killTrees(roots []int) {
	stopped := map[int]bool{}
	stop := func(pid int) {
		if pid != os.Getpid() {
			_ = syscall.Kill(pid, syscall.SIGSTOP) // The process may have exited, or belong to another user.
			stopped[pid] = true
		}
	}
	for _, root := range roots {
		stop(root)
	}
	for search, known := 0, -1; len(roots) > 0 && search < mostSearches && len(stopped) > known; search++ {
		known = len(stopped)
		children := childrenByParent()
		for _, root := range roots {
			for _, each := range descendantsOf(root, children) {
				stop(each.pid)
			}
		}
	}
	for pid := range stopped {
		_ = syscall.Kill(pid, syscall.SIGKILL)
	}
}

// descendantsOf removes what it finds from children.
func descendantsOf(pid int, children map[int][]process) []process {
	found := children[pid]
	delete(children, pid)
	for at := 0; at < len(found); at++ {
		found = append(found, children[found[at].pid]...)
		delete(children, found[at].pid)
	}
	return found
}

func childrenByParent() map[int][]process {
	children := map[int][]process{}
	entries, _ := os.ReadDir("/proc")
	for _, entry := range entries {
		if pid, err := strconv.Atoi(entry.Name()); err == nil && pid != os.Getpid() {
			if found, parent, _ := readProcess(pid); parent != 0 {
				children[parent] = append(children[parent], found)
			}
		}
	}
	return children
}

func (p process) isRunning() bool {
	found, _, isZombie := readProcess(p.pid)
	return found == p && !isZombie
}

// readProcess returns zero values if the process does not exist.
func readProcess(pid int) (found process, parent int, isZombie bool) {
	const stateField, parentField, startField = 0, 1, 19
	// These fields follow the name, which is in parentheses and may contain any character.
	stat, _ := os.ReadFile("/proc/" + strconv.Itoa(pid) + "/stat")
	fields := bytes.Fields(stat[bytes.LastIndexByte(stat, ')')+1:])
	if len(fields) <= startField {
		return process{}, 0, false
	}
	parent, _ = strconv.Atoi(string(fields[parentField]))
	return process{pid, string(fields[startField])}, parent, string(fields[stateField]) == "Z"
}
