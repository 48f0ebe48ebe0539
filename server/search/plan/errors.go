package plan

import "valkey/server/search/schema"

// errStarved refuses a query whose index had no memory for some keys.
func errStarved(index string, keys uint64) error {
	return schema.Errorf("OOM index '%s' lacks %d keys that there was no memory for: write them again, or drop and "+
		"create the index", index, keys)
}
