package search

import (
	"iter"
	"maps"
	"slices"
	"strings"
)

// Word lists (synonyms and dictionaries) are held, persisted and propagated along with a database's index definitions.
// These are the values of Subject.Scope for the two kinds of list.
const (
	// synonymsScope marks the synonyms of the index that the subject names. They are dropped with that index.
	synonymsScope   = "synonyms"
	dictionaryScope = "dictionary"
)

// SynonymsSubject returns the [Subject] that identifies an index's synonyms.
func SynonymsSubject(index string) Subject { return Subject{index, synonymsScope} }

// DictionarySubject returns the [Subject] that identifies the named dictionary.
func DictionarySubject(name string) Subject { return Subject{name, dictionaryScope} }

// IsList reports whether s identifies a list of words: an index's synonyms, or a dictionary.
func (s Subject) IsList() bool { return s.Scope == synonymsScope || s.Scope == dictionaryScope }

// List returns the words of a list. The slice is never modified, so any goroutine may read it.
func (r *Registry) List(db int, s Subject) []string { return r.lists[db][s] }

// SetList replaces the list s with words, and retains that slice. An empty words removes the list. It reports false for
// the synonyms of an index that does not exist.
func (r *Registry) SetList(db int, s Subject, words []string) bool {
	clear(r.digests)
	switch {
	case len(words) == 0:
		delete(r.lists[db], s)
	case s.Scope == synonymsScope && r.Named(db, s.Name) == nil:
		return false
	case r.lists[db] == nil:
		r.lists[db] = map[Subject][]string{s: words}
	default:
		r.lists[db][s] = words
	}
	return true
}

// Dictionaries yields the dictionaries of databases first through last, sorted by database and name. The caller may
// change dictionaries during the iteration.
func (r *Registry) Dictionaries(first, last int) iter.Seq2[int, Subject] {
	byName := func(a, b Subject) int { return strings.Compare(a.Name, b.Name) }
	return func(yield func(int, Subject) bool) {
		for _, db := range slices.Sorted(maps.Keys(r.lists)) {
			if db < first || db > last {
				continue
			}
			for _, s := range slices.SortedFunc(maps.Keys(r.lists[db]), byName) {
				if s.Scope == dictionaryScope && !yield(db, s) {
					return
				}
			}
		}
	}
}

// swapSynonyms exchanges the synonyms of two databases, to follow their indexes in a SWAPDB. Dictionaries do not move.
func (r *Registry) swapSynonyms(a, b int) {
	former := map[int]map[Subject][]string{a: r.lists[a], b: r.lists[b]}
	r.lists[a], r.lists[b] = map[Subject][]string{}, map[Subject][]string{}
	for db, lists := range former {
		for s, words := range lists {
			if s.Scope == synonymsScope {
				r.lists[a+b-db][s] = words
			} else {
				r.lists[db][s] = words
			}
		}
	}
}

// ListCommand returns the command that recreates a word list on a replica, or from a snapshot or AOF.
func ListCommand(s Subject, words []string) []string {
	return append([]string{"FT._SHARD", "LIST", s.Scope, s.Name}, words...)
}
