package gavel

import (
	"bytes"
	"os"
	"strconv"
	"syscall"
)

// mostSearches bounds the search for descendants, because this process may keep starting new ones.
const mostSearches = 10

// killDescendants first stops all descendants. Otherwise one could start a child that loses its parent, and so is
// never found.
func killDescendants() {
	stopped := map[int]bool{}
	for search, known := 0, -1; search < mostSearches && len(stopped) > known; search++ {
		known = len(stopped)
		children := childrenByParent()
		for found := children[os.Getpid()]; len(found) > 0; found = found[1:] {
			pid := found[0]
			_ = syscall.Kill(pid, syscall.SIGSTOP) // The process may have exited, or belong to another user.
			stopped[pid] = true
			found = append(found, children[pid]...)
			delete(children, pid)
		}
	}
	for pid := range stopped {
		_ = syscall.Kill(pid, syscall.SIGKILL)
	}
}

func childrenByParent() map[int][]int {
	children := map[int][]int{}
	entries, _ := os.ReadDir("/proc")
	for _, entry := range entries {
		pid, err := strconv.Atoi(entry.Name())
		if err != nil || pid == os.Getpid() {
			continue
		}
		// The state and the parent follow the name, which is in parentheses and may contain any character.
		stat, _ := os.ReadFile("/proc/" + entry.Name() + "/stat")
		if fields := bytes.Fields(stat[bytes.LastIndexByte(stat, ')')+1:]); len(fields) > 1 {
			parent, _ := strconv.Atoi(string(fields[1]))
			children[parent] = append(children[parent], pid)
		}
	}
	return children
}
