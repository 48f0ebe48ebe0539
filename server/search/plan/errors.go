package plan

import "valkey/server/search/schema"

// errStarved returns the error for a query on an index that lacks some keys because it ran out of memory.
func errStarved(index string, keys uint64) error {
	return schema.Errorf("OOM index '%s' lacks %d keys that there was no memory for: write them again, or drop and "+
		"create the index", index, keys)
}
