package configs

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
)

// DatabaseList is the value of evictable-databases: database numbers, ascending and each once. nil stands for all.
type DatabaseList []int

// ParseDatabaseList reads a value of evictable-databases, given as its words.
func ParseDatabaseList(words []string) (DatabaseList, error) {
	words = strings.Fields(strings.Join(words, " "))
	if len(words) == 1 && strings.EqualFold(words[0], "all") {
		return nil, nil
	}
	if len(words) == 0 {
		return nil, refusal("evictable-databases needs 'all' or database numbers; to evict nothing, set " +
			"maxmemory-policy noeviction")
	}
	var list DatabaseList
	for _, word := range words {
		db, err := strconv.ParseUint(word, 10, 31)
		if err != nil {
			return nil, refusal(fmt.Sprintf("evictable-databases takes 'all' alone, or database numbers with spaces "+
				"between them, and %q is no such number", word))
		}
		list = append(list, int(db))
	}
	slices.Sort(list) // Servers are compared by the text, so equal lists must read alike.
	return slices.Compact(list), nil
}

// Has reports whether the keys of database db may be evicted.
func (l DatabaseList) Has(db int) bool { return l == nil || slices.Contains(l, db) }

// Covers reports whether l has every database of other.
func (l DatabaseList) Covers(other DatabaseList) bool {
	return l == nil || other != nil && !slices.ContainsFunc(other, func(db int) bool { return !l.Has(db) })
}

// String returns the list as CONFIG GET shows it.
func (l DatabaseList) String() string {
	if l == nil {
		return "all"
	}
	words := make([]string, len(l))
	for i, db := range l {
		words[i] = strconv.Itoa(db)
	}
	return strings.Join(words, " ")
}

// DatabaseCount is how many databases the server has. A fleet that becomes a strict cluster keeps those that it had.
func (s *Server) DatabaseCount() int {
	switch {
	case s.StrictCluster():
		return int(max(s.Databases, s.ClusterDatabases))
	case s.ClusterEnabled:
		return int(s.ClusterDatabases)
	}
	return int(s.Databases)
}

// CheckEvictable returns an error if evictable-databases names a database that the server lacks. The line's own parser
// cannot tell, since the directives that decide the count may follow it.
func (s *Server) CheckEvictable() error {
	count, directive := s.DatabaseCount(), "databases"
	if s.ElectingCluster() {
		directive = "cluster-databases"
	}
	for _, db := range s.EvictableDatabases {
		if db >= count {
			return fmt.Errorf("evictable-databases names database %d, but the highest is %d: correct the list, or raise "+
				"the directive %s", db, count-1, directive)
		}
	}
	return nil
}

// databaseList is a directive whose value is a DatabaseList. A later line replaces an earlier one.
type databaseList struct{}

func (databaseList) reset(field any) { *field.(*DatabaseList) = nil }

func (databaseList) set(field any, args []string) (err error) {
	*field.(*DatabaseList), err = ParseDatabaseList(args)
	return err
}

func (databaseList) get(field any) string { return field.(*DatabaseList).String() }

func (k databaseList) lines(field any) []line {
	return []line{{k.get(field), *field.(*DatabaseList) != nil}}
}
