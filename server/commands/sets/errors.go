package sets

import "valkey/frontend/resp"

// Wire errors of this family.
const (
	errNumKeys     = resp.Error("ERR numkeys should be greater than 0")
	errTooManyKeys = resp.Error("ERR Number of keys can't be greater than number of args")
	errLimit       = resp.Error("ERR LIMIT can't be negative")
)
