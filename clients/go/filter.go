package gavel

// A filter selects the keys with a prefix, or one key.
type filter struct {
	name  string
	isKey bool
}

func (f filter) query() string {
	if f.isKey {
		return "key=" + quote(f.name)
	}
	return "prefix=" + quote(f.name)
}

// A filterSet is the union of filters that a stream has requested.
type filterSet map[filter]bool

func (s filterSet) covers(f filter) bool {
	for length := 0; length <= len(f.name); length++ {
		if s[filter{name: f.name[:length]}] {
			return true
		}
	}
	return s[f]
}

func (s filterSet) document() object {
	prefixes, keys := []string{}, []string{}
	for each := range s {
		if each.isKey {
			keys = append(keys, each.name)
		} else {
			prefixes = append(prefixes, each.name)
		}
	}
	return object{"prefixes": prefixes, "keys": keys}
}

// A subscriptionIndex finds the subscriptions of a key with one lookup for each length of a prefix.
type subscriptionIndex struct {
	byFilter map[filter]map[*subscription]bool
	lengths  map[int]int // This counts the prefixes of each length.
}

func newSubscriptionIndex() subscriptionIndex {
	return subscriptionIndex{map[filter]map[*subscription]bool{}, map[int]int{}}
}

func (x subscriptionIndex) isEmpty() bool { return len(x.byFilter) == 0 }

func (x subscriptionIndex) add(s *subscription) {
	if x.byFilter[s.filter] == nil {
		x.byFilter[s.filter] = map[*subscription]bool{}
		x.countLength(s.filter, 1)
	}
	x.byFilter[s.filter][s] = true
}

func (x subscriptionIndex) remove(s *subscription) {
	if delete(x.byFilter[s.filter], s); len(x.byFilter[s.filter]) == 0 {
		delete(x.byFilter, s.filter)
		x.countLength(s.filter, -1)
	}
}

func (x subscriptionIndex) countLength(f filter, change int) {
	if length := len(f.name); !f.isKey {
		if x.lengths[length] += change; x.lengths[length] == 0 {
			delete(x.lengths, length)
		}
	}
}

// forEach allows the function to remove its subscription.
func (x subscriptionIndex) forEach(visit func(*subscription)) {
	for _, subscriptions := range x.byFilter {
		for s := range subscriptions {
			visit(s)
		}
	}
}

func (x subscriptionIndex) appendMatches(matches []*subscription, key string) []*subscription {
	add := func(f filter) {
		for s := range x.byFilter[f] {
			matches = append(matches, s)
		}
	}
	add(filter{key, true})
	for length := range x.lengths {
		if length <= len(key) {
			add(filter{name: key[:length]})
		}
	}
	return matches
}
