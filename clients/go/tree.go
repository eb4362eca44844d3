package gavel

import "bytes"

const widestNode = 32

// A node is an immutable B-tree of entries, and nil is the empty one. A change copies one path and shares the rest, so
// a snapshot is free, and two trees are compared in the time of their difference. A node is removed only when it is
// empty, which is enough to keep the height logarithmic in the number of insertions.
type node struct {
	items []item // These are sorted, and there is at least one.
	count int    // This is the number of entries below the node.
}

// An item has either an entry or a child.
type item struct {
	key   string // For a child, this is its lowest key.
	entry *Entry
	child *node
}

func newNode(items []item) *node {
	if len(items) == 0 {
		return nil
	}
	n := &node{items: items, count: len(items)}
	if items[0].child != nil {
		n.count = 0
		for _, each := range items {
			n.count += each.child.count
		}
	}
	return n
}

func (n *node) asItem() item { return item{key: n.items[0].key, child: n} }

// newTree is fastest for sorted entries. Of two with the same key, the later one counts.
func newTree(entries []*Entry) (root *node) {
	if len(entries) == 0 {
		return nil
	}
	level := make([]item, 0, len(entries))
	for len(entries) > 0 && (len(level) == 0 || level[len(level)-1].key < entries[0].Key) {
		level, entries = append(level, item{key: entries[0].Key, entry: entries[0]}), entries[1:]
	}
	for len(level) > widestNode {
		parents := make([]item, 0, len(level)/widestNode+1)
		for len(level) > 0 {
			width := widestNode
			if width > len(level) {
				width = len(level)
			}
			parents, level = append(parents, newNode(append([]item(nil), level[:width]...)).asItem()), level[width:]
		}
		level = parents
	}
	root = newNode(append([]item(nil), level...))
	for _, entry := range entries {
		root = root.with(entry.Key, entry)
	}
	return root
}

func (n *node) len() int {
	if n == nil {
		return 0
	}
	return n.count
}

// rank returns the number of items whose keys are not above the key.
func (n *node) rank(key string) (low int) {
	for high := len(n.items); low < high; {
		if middle := (low + high) / 2; n.items[middle].key > key {
			high = middle
		} else {
			low = middle + 1
		}
	}
	return low
}

func (n *node) get(key string) *Entry {
	for n != nil {
		rank := n.rank(key)
		if rank == 0 {
			break
		}
		found := &n.items[rank-1]
		if found.entry != nil && found.key == key {
			return found.entry
		}
		n = found.child
	}
	return nil
}

func (n *node) forEach(visit func(*Entry)) {
	if n == nil {
		return
	}
	for _, each := range n.items {
		if each.child != nil {
			each.child.forEach(visit)
		} else {
			visit(each.entry)
		}
	}
}

// with returns a tree in which the key has this entry. A nil entry removes the key.
func (n *node) with(key string, entry *Entry) *node {
	if n == nil {
		n = &node{}
	}
	items := n.itemsWith(key, entry)
	if len(items) > widestNode {
		items = split(nil, items)
	}
	for len(items) == 1 && items[0].child != nil {
		items = items[0].child.items
	}
	return newNode(items)
}

// itemsWith returns a changed copy of the items, which may be empty or have one too many.
func (n *node) itemsWith(key string, entry *Entry) []item {
	var room [2]item
	end := n.rank(key)
	start, replacement := end, room[:0]
	if len(n.items) > 0 && n.items[0].child != nil {
		if end == 0 {
			end = 1
		}
		start = end - 1
		replacement = split(replacement, n.items[start].child.itemsWith(key, entry))
	} else {
		if end > 0 && n.items[end-1].key == key {
			start--
		}
		if entry != nil {
			replacement = append(replacement, item{key: key, entry: entry})
		}
	}
	items := make([]item, 0, start+len(replacement)+len(n.items)-end)
	return append(append(append(items, n.items[:start]...), replacement...), n.items[end:]...)
}

// split appends the nodes, at most two, that hold the items.
func split(nodes, items []item) []item {
	if half := len(items) / 2; len(items) > widestNode {
		// A shared array would keep the other half's entries after they have been replaced.
		return split(split(nodes, append([]item(nil), items[:half]...)), append([]item(nil), items[half:]...))
	}
	if len(items) == 0 {
		return nodes
	}
	return append(nodes, newNode(items).asItem())
}

// A walk is a stack of the items that are still to be visited, with the lowest key on top.
type walk []item

func (w *walk) push(n *node) {
	for i := 0; n != nil && i < len(n.items); i++ {
		*w = append(*w, n.items[len(n.items)-1-i])
	}
}

func (w walk) top() item { return w[len(w)-1] }

// step replaces a child on top by its items. It removes and returns an entry.
func (w *walk) step() *Entry {
	top := w.top()
	*w = (*w)[:len(*w)-1]
	w.push(top.child)
	return top.entry
}

// changesBetween returns the difference, sorted by key. It compares the values too, because a restored cluster can use
// a revision again.
func changesBetween(oldRoot, root *node) (changes []Change) {
	var old, current walk
	old.push(oldRoot)
	current.push(root)
	for len(old) > 0 || len(current) > 0 {
		switch {
		case len(current) == 0 || len(old) > 0 && old.top().key < current.top().key:
			if then := old.step(); then != nil {
				changes = append(changes, Change{Key: then.Key})
			}
		case len(old) == 0 || current.top().key < old.top().key:
			if now := current.step(); now != nil {
				changes = append(changes, Change{Key: now.Key, Entry: now})
			}
		case old.top() == current.top():
			old, current = old[:len(old)-1], current[:len(current)-1]
		case old.top().child.len() > current.top().child.len():
			old.step()
		case current.top().child != nil:
			current.step()
		default:
			then, now := old.step(), current.step()
			if then.Revision != now.Revision || then.ContentType != now.ContentType || then.TTL != now.TTL ||
				!bytes.Equal(then.Value, now.Value) {
				changes = append(changes, Change{Key: now.Key, Entry: now})
			}
		}
	}
	return changes
}
