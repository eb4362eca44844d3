package gavel

import (
	"fmt"
	"math/rand"
	"reflect"
	"sort"
	"testing"
)

type model map[string]*Entry

func (m model) changesSince(old model) (changes []Change) {
	for key, entry := range m {
		if old[key] != entry {
			changes = append(changes, Change{Key: key, Entry: entry})
		}
	}
	for key := range old {
		if m[key] == nil {
			changes = append(changes, Change{Key: key})
		}
	}
	sort.Slice(changes, func(i, j int) bool { return changes[i].Key < changes[j].Key })
	return changes
}

func TestATreeEqualsAMapAndKeepsItsEarlierVersions(t *testing.T) {
	chance, revision := rand.New(rand.NewSource(1)), int64(0)
	for _, keys := range []int{3, 40, 2500} {
		newEntry := func() *Entry {
			revision++
			return &Entry{Key: fmt.Sprint(chance.Intn(keys)), Revision: revision}
		}
		current, entries := model{}, []*Entry{}
		for i := 0; i < keys; i++ {
			entries = append(entries, newEntry())
		}
		sort.SliceStable(entries[:keys/2], func(i, j int) bool { return entries[i].Key < entries[j].Key })
		for _, entry := range entries {
			current[entry.Key] = entry
		}
		root := newTree(entries)
		for round := 0; round < 30; round++ {
			old, oldRoot := model{}, root
			for key, entry := range current {
				old[key] = entry
			}
			for i := chance.Intn(keys); i >= 0; i-- {
				// Rounds of deletions empty the tree, and the others fill it again.
				if entry := newEntry(); round%15 >= 3 && chance.Intn(100) > 0 {
					root = root.with(entry.Key, nil)
					delete(current, entry.Key)
				} else {
					root, current[entry.Key] = root.with(entry.Key, entry), entry
				}
			}
			var listed []*Entry
			root.forEach(func(entry *Entry) { listed = append(listed, entry) })
			if key := newEntry().Key; root.get(key) != current[key] || root.len() != len(current) ||
				!reflect.DeepEqual(changesBetween(nil, root), current.changesSince(nil)) ||
				!reflect.DeepEqual(changesBetween(oldRoot, root), current.changesSince(old)) ||
				!reflect.DeepEqual(changesBetween(oldRoot, newTree(listed)), current.changesSince(old)) {
				t.Fatalf("%d keys differ in round %d", keys, round)
			}
		}
	}
}

func TestAChangeOfALargeTreeCopiesAndComparesOnePath(t *testing.T) {
	var entries []*Entry
	for i := 0; i < 100_000; i++ {
		entries = append(entries, &Entry{Key: fmt.Sprintf("%06d", i)})
	}
	root, changed := newTree(entries), &Entry{Key: "050000", Revision: 1}
	if count := testing.AllocsPerRun(3, func() { changesBetween(root, root.with(changed.Key, changed)) }); count > 40 {
		t.Fatal(count)
	}
}
