// Package kinds is the table of the types of values that a server has: a row per type. Strings are the store's own and
// have none.
package kinds

import (
	"valkey/store"
	"valkey/store/bloom"
	"valkey/store/hashes"
	"valkey/store/json"
	"valkey/store/lists"
	"valkey/store/sets"
	"valkey/store/streams"
	"valkey/store/zsets"
)

// All returns the kinds of all types, for store.Options.
func All() []store.Kind {
	return []store.Kind{
		bloom.Kind{},
		hashes.Kind{},
		json.Kind{},
		lists.Kind{},
		sets.Kind{},
		streams.Kind{},
		zsets.Kind{},
	}
}
