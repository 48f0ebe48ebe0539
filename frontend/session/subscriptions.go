package session

import "slices"

// Subscriptions are the channels, patterns and shard channels that a client listens to. The zero value has none.
type Subscriptions struct {
	Channels, Patterns, Shards Set[string]

	// toEvents is the number of subscriptions that a keyspace event could match.
	toEvents int32
	// changes counts the subscriptions that have begun or ended, and wraps around.
	changes uint32
}

// Count is the number of all subscriptions of every kind.
func (s *Subscriptions) Count() int { return s.Channels.Len() + s.Patterns.Len() + s.Shards.Len() }

// MayMatchEvents reports whether a keyspace event could match one of the subscriptions.
func (s *Subscriptions) MayMatchEvents() bool { return s.toEvents > 0 }

// Set is a set that keeps insertion order, except that a removal moves the last value into the gap. Most sets have a
// single value, and there may be a million sets, so only large ones have a map.
type Set[K comparable] struct {
	list []K
	// at maps each value to its index in list. It is nil until the set grows beyond setScanMax.
	at map[K]int
}

// setScanMax is the largest set that is searched linearly.
const setScanMax = 16

// Len is the number of values.
func (s *Set[K]) Len() int { return len(s.list) }

// List returns the values. The slice is valid until the next change.
func (s *Set[K]) List() []K { return s.list }

// Has reports whether the value is in the set.
func (s *Set[K]) Has(k K) bool { return s.find(k) >= 0 }

func (s *Set[K]) find(k K) int {
	if s.at == nil {
		return slices.Index(s.list, k)
	}
	if i, ok := s.at[k]; ok {
		return i
	}
	return -1
}

// add inserts k, which must not be in the set yet.
func (s *Set[K]) add(k K) {
	s.list = append(s.list, k)
	switch n := len(s.list); {
	case s.at != nil:
		s.at[k] = n - 1
	case n > setScanMax:
		s.at = make(map[K]int)
		for i, k := range s.list {
			s.at[k] = i
		}
	}
}

// remove takes a value out and reports whether it was there.
func (s *Set[K]) remove(k K) bool {
	i := s.find(k)
	if i >= 0 {
		s.removeAt(i)
	}
	return i >= 0
}

func (s *Set[K]) removeAt(i int) {
	last := len(s.list) - 1
	if last == 0 {
		*s = Set[K]{}
		return
	}
	k, moved := s.list[i], s.list[last]
	s.list[i] = moved
	if s.at != nil {
		s.at[moved] = i
		delete(s.at, k)
	}
	clear(s.list[last:])
	s.list = s.list[:last]
}
