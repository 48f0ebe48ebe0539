// Package kinds lists the store.Kind of every value type that a server has. Strings are built into the store and have
// no Kind.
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
